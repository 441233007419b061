using Gossip.Primitives;

namespace Orleans.Streaming.Gossip;

/// <summary>Runs a <see cref="DeliveryEngine"/> with real calls and a real clock. Thread-safe.</summary>
internal sealed class DeliveryHost : IDeliveryOutput, IDisposable
{
    private readonly Lock _gate = new();
    private readonly DeliveryEngine _engine;
    private readonly SubscriberDirectory _directory;
    private readonly SubscriberCalls _calls;
    private readonly EntryRemover _remover;
    private readonly StreamLog _log;
    private readonly ProviderMetrics _metrics;
    private readonly ITimer _timer;
    private Instant _timerDue = Instant.Never;

    public DeliveryHost(DeliveryLimits limits, SubscriberDirectory directory, SubscriberCalls calls, EntryRemover remover, StreamLog log, ProviderMetrics metrics)
    {
        _engine = new DeliveryEngine(limits, this);
        _directory = directory;
        _calls = calls;
        _remover = remover;
        _log = log;
        _metrics = metrics;
        _timer = TimeProvider.System.CreateTimer(_ => Tick(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    private static Instant Now => TimeProvider.System.GetInstant();

    public void Add(List<PendingEntry> entries)
    {
        lock (_gate)
        {
            _engine.Add(Now, entries);
        }
    }

    public void Drop(Func<PendingEntry, bool> isGone)
    {
        lock (_gate)
        {
            _engine.Drop(isGone);
        }
    }

    public bool HasEntry(Func<PendingEntry, bool> condition)
    {
        lock (_gate)
        {
            return _engine.Entries.Any(condition);
        }
    }

    public void Dispose() => _timer.Dispose();

    /// <summary>The attempt runs outside the lock, and without the <see cref="RequestContext"/> of the call that has ended before it.</summary>
    void IDeliveryOutput.Start(Call call) =>
        ThreadPool.UnsafeQueueUserWorkItem(static work => _ = work.Host.AttemptAsync(work.Call), (Host: this, Call: call), preferLocal: false);

    void IDeliveryOutput.Remove(string key) => _remover.Add(key);

    void IDeliveryOutput.OnUnsubscribed(StoredBatch batch) => _metrics.Count(EventOutcome.Unsubscribed, batch);

    private async Task AttemptAsync(Call call)
    {
        try
        {
            // Only now is it known that the failure was not that of a subscriber which has left.
            if (call.Failures > 0)
            {
                _log.OnRepeated(call);
            }

            await (call is Delivery delivery ? DeliverAsync(delivery) : FindAsync((Lookup)call)).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            if (call is Delivery delivery)
            {
                Array.ForEach(delivery.Batches, batch => _metrics.Count(EventOutcome.Failed, batch.Stored));
                await _calls.OnFailedAsync(delivery, e).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // the next failure tries that again
            }

            lock (_gate)
            {
                _engine.OnFailed(Now, call, e);
                SetTimer();
            }
        }
    }

    private async Task FindAsync(Lookup lookup)
    {
        var version = lookup.Batches is [.., var last] ? last.Entry.Version : 0;
        var subscribers = await _directory.FindAsync(lookup.Stream.Id, version).ConfigureAwait(false);
        lock (_gate)
        {
            _engine.OnFound(Now, lookup, subscribers);
        }
    }

    private async Task DeliverAsync(Delivery delivery)
    {
        await _calls.DeliverAsync(delivery).ConfigureAwait(false);
        foreach (var batch in delivery.Batches)
        {
            _metrics.Count(EventOutcome.Delivered, batch.Stored);
        }

        lock (_gate)
        {
            _engine.OnDelivered(Now, delivery);
        }
    }

    private void Tick()
    {
        lock (_gate)
        {
            _timerDue = Instant.Never;
            _engine.Tick(Now);
            SetTimer();
        }
    }

    private void SetTimer()
    {
        if (_engine.NextDue < _timerDue)
        {
            _timerDue = _engine.NextDue;
            var wait = Math.Ceiling((_timerDue - Now).TotalMilliseconds);
            _timer.Change(TimeSpan.FromMilliseconds(Math.Max(wait, 1)), Timeout.InfiniteTimeSpan);
        }
    }
}
