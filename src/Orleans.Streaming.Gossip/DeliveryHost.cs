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

    public DeliveryHost(
        DeliveryLimits limits, SubscriberDirectory directory, SubscriberCalls calls, EntryRemover remover, StreamLog log, ProviderMetrics metrics)
    {
        _engine = new DeliveryEngine(limits, this);
        _directory = directory;
        _calls = calls;
        _remover = remover;
        _log = log;
        _metrics = metrics;
        _timer = TimeProvider.System.CreateTimer(_ => Tick(), state: null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <inheritdoc cref="EntryRemover.Done"/>
    public Task Removed => _remover.Done;

    private static Instant Now => TimeProvider.System.GetInstant();

    /// <summary>Uses the engine under its lock.</summary>
    public T Run<T>(Func<DeliveryEngine, Instant, T> use)
    {
        lock (_gate)
        {
            return use(_engine, Now);
        }
    }

    /// <inheritdoc cref="Run{T}"/>
    public void Run(Action<DeliveryEngine, Instant> use)
    {
        lock (_gate)
        {
            use(_engine, Now);
        }
    }

    public void Dispose() => _timer.Dispose();

    /// <summary>The attempt runs outside the lock, and without the <see cref="RequestContext"/> of the call that has ended before it.</summary>
    void IDeliveryOutput.Start(RetriedCall call) =>
        ThreadPool.UnsafeQueueUserWorkItem(static work => _ = work.Host.AttemptAsync(work.Call), (Host: this, Call: call), preferLocal: true);

    void IDeliveryOutput.Remove(string key) => _remover.Add(key);

    void IDeliveryOutput.Count(EventOutcome outcome, StreamId stream, int events) => _metrics.Count(outcome, stream, events);

    private async Task AttemptAsync(RetriedCall call)
    {
        try
        {
            // Only now is it known that the failure was not that of a subscriber which has left.
            if (call.Failures > 0)
            {
                _log.OnRepeated(call);
            }

            if (call is Delivery delivery)
            {
                await _calls.DeliverAsync(delivery).ConfigureAwait(false);
                OnDelivered(delivery);
            }
            else
            {
                await FindAsync((SubscriberLookup)call).ConfigureAwait(false);
            }
        }
        catch (Exception e)
        {
            if (call is Delivery delivery)
            {
                _metrics.Count(EventOutcome.Failed, delivery.Stream.Id, delivery.Batches.Sum(static undelivered => undelivered.Events));
                await _calls.OnFailedAsync(delivery, e).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // the next failure tries that again
            }

            lock (_gate)
            {
                _engine.OnFailed(Now, call, e);
                SetTimer();
            }
        }
    }

    private async Task FindAsync(SubscriberLookup lookup)
    {
        var version = lookup.Batches is [.., var last] ? last.Entry.Place : 0;
        var subscribers = await _directory.FindAsync(lookup.Stream.Id, version).ConfigureAwait(false);
        lock (_gate)
        {
            _engine.OnFound(Now, lookup, subscribers);
        }
    }

    private void OnDelivered(Delivery delivery)
    {
        _metrics.Count(EventOutcome.Delivered, delivery.Stream.Id, delivery.Batches.Sum(static undelivered => undelivered.Events));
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
