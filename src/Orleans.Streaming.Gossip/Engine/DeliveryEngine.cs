using System.Runtime.InteropServices;
using Gossip.Primitives;

namespace Orleans.Streaming.Gossip;

/// <summary>Decides which batch goes to which subscriber, and when an entry may leave the store. Pure (no I/O or clocks).</summary>
/// <remarks>
/// A subscriber owes a confirmation until it has returned from the batch, or a lookup no longer lists it. Only an operator can also end that. Two engines may
/// read one partition at a time, because each delivers in order, and removes only what was confirmed to it.
/// </remarks>
internal sealed class DeliveryEngine
{
    private readonly DeliveryLimits _limits;
    private readonly IDeliveryOutput _output;
    private readonly DeliveryLimiter _slots;
    private readonly PendingEntries _entries;
    private readonly Dictionary<StreamId, StreamState> _streams = [];
    private readonly PriorityQueue<RetriedCall, Instant> _pausing = new();

    /// <summary>The calls that have got a slot, and have yet to begin.</summary>
    private readonly Queue<RetriedCall> _admitted = [];

    public DeliveryEngine(DeliveryLimits limits, IDeliveryOutput output)
    {
        _limits = limits;
        _output = output;
        _entries = new PendingEntries(output.Remove);
        _slots = new DeliveryLimiter(limits.Calls, limits.CallsPerGrain, _admitted.Enqueue);
    }

    /// <summary>When <see cref="Tick"/> is next due.</summary>
    public Instant NextDue => _pausing.TryPeek(out _, out var due) ? due : Instant.Never;

    public IReadOnlyCollection<PendingEntry> Entries => _entries.All;

    public IReadOnlyCollection<StreamState> Streams => _streams.Values;

    public StreamState? FindStream(StreamId id) => _streams.GetValueOrDefault(id);

    /// <summary>Takes the entries of one read, in the order of their versions.</summary>
    public void Add(Instant now, IEnumerable<PendingEntry> entries)
    {
        foreach (var batch in _entries.Add(now, entries).SelectMany(static entry => entry.Batches))
        {
            var id = batch.Stored.Stream;
            var stream = CollectionsMarshal.GetValueRefOrAddDefault(_streams, id, out _) ??= new StreamState(id);
            stream.Unaddressed.Add(batch);
            Continue(stream);
        }

        StartAdmitted(now);
    }

    /// <summary>Forgets entries that have left the store, or whose partition has left this silo.</summary>
    public void Drop(Func<PendingEntry, bool> isGone)
    {
        var concerned = _entries.Drop(isGone).SelectMany(static entry => entry.Batches).Select(static batch => batch.Stored.Stream).Distinct();

        // A queue that becomes empty has a delivery, which ends it.
        foreach (var stream in concerned.Select(FindStream).OfType<StreamState>())
        {
            stream.Unaddressed.RemoveAll(static batch => batch.Entry.IsDropped);
            foreach (var queue in stream.Queues.Values)
            {
                queue.RemoveDropped();
            }
        }
    }

    /// <inheritdoc cref="PendingEntries.BeginCopies"/>
    public List<UndeliveredRemainder> BeginCopies(Instant now, int partition, CompactionRule rule) => _entries.BeginCopies(partition, now, rule, _streams);

    /// <inheritdoc cref="PendingEntries.OnCopied"/>
    public void OnCopied(Instant now, PendingEntry entry, bool isStored) => _entries.OnCopied(now, entry, isStored);

    /// <summary>Removes the first event of a queue, and begins with the next at once.</summary>
    public void Skip(Instant now, SubscriberQueue queue)
    {
        _output.Count(EventOutcome.Discarded, queue.Stream.Id, events: 1);
        if (queue.First.Events > 1)
        {
            queue.SkipOne();
            PendingEntries.MarkOutdated(now, queue.First.Batch.Entry);
        }
        else
        {
            _entries.OnSettled(now, queue.RemoveFirst().Batch);
        }

        BeginDelivery(now, queue);
        StartAdmitted(now);
    }

    /// <summary>Removes all events of a queue. Without one, removes those of the stream whose subscribers are not known yet.</summary>
    public void Discard(Instant now, StreamState stream, SubscriberQueue? queue)
    {
        if (queue is not null)
        {
            End(now, queue, EventOutcome.Discarded);
            Continue(stream);
            StartAdmitted(now);
            return;
        }

        foreach (var batch in stream.Unaddressed)
        {
            _output.Count(EventOutcome.Discarded, stream.Id, batch.Stored.Count);
            _entries.OnAddressed(now, batch, subscribers: 0);
        }

        stream.Unaddressed.Clear();
    }

    /// <summary>Takes the complete list of a stream's subscribers.</summary>
    public void OnFound(Instant now, SubscriberLookup lookup, IReadOnlySet<Subscriber> subscribers)
    {
        _slots.Release(lookup);
        var stream = lookup.Stream;
        stream.Lookup = null;
        foreach (var queue in stream.Queues.Values.Where(queue => !subscribers.Contains(queue.Subscriber)).ToList())
        {
            End(now, queue, EventOutcome.Unsubscribed);
        }

        stream.Unverified.ForEach(_slots.Request);
        stream.Unverified.Clear();
        var asked = Array.FindAll(lookup.Batches, static batch => batch is { IsAddressed: false, Entry.IsDropped: false });
        stream.Unaddressed.RemoveRange(0, asked.Length);
        foreach (var batch in asked)
        {
            Address(now, stream, batch, subscribers);
        }

        Continue(stream);
        StartAdmitted(now);
    }

    /// <summary>Takes a subscriber's confirmation.</summary>
    public void OnDelivered(Instant now, Delivery delivery)
    {
        _slots.Release(delivery);
        var queue = delivery.Queue;
        if (delivery.IsCurrent)
        {
            while (queue.Batches.Count > 0 && delivery.Batches.Contains(queue.First))
            {
                _entries.OnSettled(now, queue.RemoveFirst().Batch);
            }

            BeginDelivery(now, queue);
        }

        StartAdmitted(now);
    }

    public void OnFailed(Instant now, RetriedCall call, Exception error)
    {
        _slots.Release(call);
        call.Failures++;
        call.Error = error;
        if (call is Delivery { Queue: { HasFailed: false } queue })
        {
            queue.HasFailed = true;
            foreach (var undelivered in queue.Batches)
            {
                PendingEntries.OnStuck(now, undelivered.Batch);
            }
        }

        _pausing.Enqueue(call, now + _limits.PauseAfter(call.Failures));
        StartAdmitted(now);
    }

    /// <summary>Repeats the calls whose pauses have ended. A subscriber may have left meanwhile, so a delivery waits for a lookup.</summary>
    public void Tick(Instant now)
    {
        while (NextDue <= now)
        {
            var call = _pausing.Dequeue();
            if (call is SubscriberLookup)
            {
                _slots.Request(call);
            }
            else if (call is Delivery { IsCurrent: true } delivery)
            {
                call.Stream.Unverified.Add(delivery);
                Continue(call.Stream);
            }
        }

        StartAdmitted(now);
    }

    /// <summary>A copy of an entry names the subscribers that it still waits for.</summary>
    private void Address(Instant now, StreamState stream, PendingBatch batch, IReadOnlySet<Subscriber> subscribers)
    {
        var waiting = batch.Stored.Waiting?.ToDictionary(static each => each.Id, static each => each.Skipped, StringComparer.Ordinal);
        var count = 0;
        foreach (var subscriber in subscribers)
        {
            var skipped = 0;
            if (waiting is not null && !waiting.TryGetValue(subscriber.Id, out skipped))
            {
                continue;
            }

            count++;
            var queue = CollectionsMarshal.GetValueRefOrAddDefault(stream.Queues, subscriber, out _) ??= new SubscriberQueue(stream, subscriber);
            queue.Add(new UndeliveredBatch(batch, skipped));
            if (queue.HasFailed)
            {
                PendingEntries.OnStuck(now, batch);
            }

            if (queue.Delivery is null)
            {
                BeginDelivery(now, queue);
            }
        }

        if (count == 0)
        {
            _output.Count(EventOutcome.Unsubscribed, stream.Id, batch.Stored.Count);
        }

        _entries.OnAddressed(now, batch, count);
    }

    /// <summary>Asks for a stream's subscribers if anything waits for them, and forgets a stream in which nothing waits.</summary>
    private void Continue(StreamState stream)
    {
        var needsLookup = stream.Unaddressed.Count > 0 || stream.Unverified.Count > 0;
        if (needsLookup && stream.Lookup is null)
        {
            stream.Lookup = new SubscriberLookup(stream);
            _slots.Request(stream.Lookup);
        }
        else if (stream.IsEmpty)
        {
            _streams.Remove(stream.Id);
        }
    }

    private void BeginDelivery(Instant now, SubscriberQueue queue)
    {
        if (queue.Batches.Count > 0)
        {
            queue.Delivery = new Delivery(queue);
            _slots.Request(queue.Delivery);
            return;
        }

        End(now, queue, EventOutcome.Delivered);
        Continue(queue.Stream);
    }

    private void End(Instant now, SubscriberQueue queue, EventOutcome ofRest)
    {
        queue.Delivery = null;
        queue.Stream.Queues.Remove(queue.Subscriber);
        while (queue.Batches.Count > 0)
        {
            _output.Count(ofRest, queue.Stream.Id, queue.First.Events);
            _entries.OnSettled(now, queue.RemoveFirst().Batch);
        }
    }

    /// <summary>A call chooses its batches only now, because they may have changed while it waited for its slot.</summary>
    private void StartAdmitted(Instant now)
    {
        while (_admitted.TryDequeue(out var call))
        {
            var isNeeded = call is Delivery delivery ? Prepare(now, delivery) : Prepare((SubscriberLookup)call);
            if (isNeeded)
            {
                call.FirstAttemptAt = call.Failures == 0 ? now : call.FirstAttemptAt;
                _output.Start(call);
            }
        }
    }

    private bool Prepare(SubscriberLookup lookup)
    {
        var stream = lookup.Stream;
        lookup.Batches = [.. stream.Unaddressed];
        if (lookup.Batches.Length > 0 || stream.Unverified.Count > 0)
        {
            return true;
        }

        _slots.Release(lookup);
        stream.Lookup = null;
        Continue(stream);
        return false;
    }

    private bool Prepare(Instant now, Delivery delivery)
    {
        var queue = delivery.Queue;
        if (delivery.Failures == 0)
        {
            delivery.Batches = [.. queue.Batches.Take(_limits.BatchesPerCall)];
        }

        var isWhole = delivery.Batches.Length > 0 && Array.TrueForAll(delivery.Batches, static undelivered => !undelivered.Batch.Entry.IsDropped);
        if (delivery.IsCurrent && isWhole)
        {
            return true;
        }

        _slots.Release(delivery);
        if (delivery.IsCurrent)
        {
            BeginDelivery(now, queue);
        }

        return false;
    }
}
