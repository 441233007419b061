using System.Runtime.InteropServices;
using Gossip.Primitives;

namespace Orleans.Streaming.Gossip;

/// <summary>Decides which batch goes to which subscriber, and when an entry may leave the store. Pure (no I/O or clocks).</summary>
/// <remarks>
/// A subscriber owes a confirmation until it has returned from the batch, or a lookup no longer lists it. Nothing else ends that. Two engines may read one
/// partition at a time, because each delivers in order, and removes only what was confirmed to it.
/// </remarks>
internal sealed class DeliveryEngine
{
    private readonly DeliveryLimits _limits;
    private readonly IDeliveryOutput _output;
    private readonly CallSlots _slots;
    private readonly Dictionary<string, PendingEntry> _entries = new(StringComparer.Ordinal);
    private readonly Dictionary<StreamId, StreamState> _streams = [];
    private readonly PriorityQueue<Call, Instant> _pausing = new();

    /// <summary>The calls that have got a slot, and have yet to begin.</summary>
    private readonly Queue<Call> _admitted = [];

    public DeliveryEngine(DeliveryLimits limits, IDeliveryOutput output)
    {
        _limits = limits;
        _output = output;
        _slots = new CallSlots(limits.Calls, limits.CallsPerGrain, _admitted.Enqueue);
    }

    /// <summary>When <see cref="Tick"/> is next due.</summary>
    public Instant NextDue => _pausing.TryPeek(out _, out var due) ? due : Instant.Never;

    public IReadOnlyCollection<PendingEntry> Entries => _entries.Values;

    public IReadOnlyCollection<StreamState> Streams => _streams.Values;

    /// <summary>Takes the entries of one read, in the order of their versions.</summary>
    public void Add(Instant now, IEnumerable<PendingEntry> entries)
    {
        foreach (var entry in entries)
        {
            _entries.Add(entry.Key, entry);
            Settle(entry, 0);
            foreach (var batch in entry.Batches)
            {
                var id = batch.Stored.Stream;
                var stream = CollectionsMarshal.GetValueRefOrAddDefault(_streams, id, out _) ??= new StreamState(id);
                stream.Unaddressed.Add(batch);
                Continue(stream);
            }
        }

        StartAdmitted(now);
    }

    /// <summary>Forgets entries that have left the store, or whose partition has left this silo.</summary>
    public void Drop(Func<PendingEntry, bool> isGone)
    {
        HashSet<StreamId> concerned = [];
        foreach (var entry in _entries.Values.Where(isGone).ToList())
        {
            entry.IsDropped = true;
            _entries.Remove(entry.Key);
            concerned.UnionWith(entry.Batches.Select(static batch => batch.Stored.Stream));
        }

        // A queue that becomes empty has a delivery, which ends it.
        foreach (var stream in concerned.Select(_streams.GetValueOrDefault).OfType<StreamState>())
        {
            stream.Unaddressed.RemoveAll(static batch => batch.Entry.IsDropped);
            foreach (var queue in stream.Queues.Values)
            {
                queue.Batches = new(queue.Batches.Where(static batch => !batch.Entry.IsDropped));
            }
        }
    }

    /// <summary>Takes the complete list of a stream's subscribers.</summary>
    public void OnFound(Instant now, Lookup lookup, IReadOnlySet<Subscriber> subscribers)
    {
        _slots.Release(lookup);
        var stream = lookup.Stream;
        stream.Lookup = null;
        foreach (var queue in stream.Queues.Values.Where(queue => !subscribers.Contains(queue.Subscriber)).ToList())
        {
            End(queue);
        }

        foreach (var queue in stream.Unverified.Where(static queue => queue.Delivery is not null))
        {
            _slots.Request(queue.Delivery!);
        }

        stream.Unverified.Clear();
        var asked = Array.FindAll(lookup.Batches, static batch => !batch.Entry.IsDropped);
        stream.Unaddressed.RemoveRange(0, asked.Length);
        foreach (var batch in asked)
        {
            Address(stream, batch, subscribers);
        }

        Continue(stream);
        StartAdmitted(now);
    }

    /// <summary>Takes a subscriber's confirmation.</summary>
    public void OnDelivered(Instant now, Delivery delivery)
    {
        _slots.Release(delivery);
        var queue = delivery.Queue;
        if (queue.Delivery == delivery)
        {
            while (queue.Batches.TryPeek(out var first) && delivery.Batches.Contains(first))
            {
                Settle(queue.Batches.Dequeue().Entry, -1);
            }

            BeginDelivery(queue);
        }

        StartAdmitted(now);
    }

    public void OnFailed(Instant now, Call call, Exception error)
    {
        _slots.Release(call);
        call.Failures++;
        call.Error = error;
        _pausing.Enqueue(call, now + _limits.PauseAfter(call.Failures));
        StartAdmitted(now);
    }

    /// <summary>Repeats the calls whose pauses have ended. A subscriber may have left meanwhile, so a delivery waits for a lookup.</summary>
    public void Tick(Instant now)
    {
        while (NextDue <= now)
        {
            var call = _pausing.Dequeue();
            if (call is Lookup)
            {
                _slots.Request(call);
            }
            else if (call is Delivery delivery && delivery.Queue.Delivery == delivery)
            {
                call.Stream.Unverified.Add(delivery.Queue);
                Continue(call.Stream);
            }
        }

        StartAdmitted(now);
    }

    private void Address(StreamState stream, PendingBatch batch, IReadOnlySet<Subscriber> subscribers)
    {
        foreach (var subscriber in subscribers)
        {
            var queue = CollectionsMarshal.GetValueRefOrAddDefault(stream.Queues, subscriber, out _) ??= new SubscriberQueue(stream, subscriber);
            queue.Batches.Enqueue(batch);
            if (queue.Delivery is null)
            {
                BeginDelivery(queue);
            }
        }

        if (subscribers.Count == 0)
        {
            _output.OnUnsubscribed(batch.Stored);
        }

        Settle(batch.Entry, subscribers.Count - 1);
    }

    private void Settle(PendingEntry entry, int change)
    {
        entry.Unconfirmed += change;
        if (entry.Unconfirmed == 0)
        {
            _entries.Remove(entry.Key);
            _output.Remove(entry.Key);
        }
    }

    /// <summary>Asks for a stream's subscribers if anything waits for them, and forgets a stream in which nothing waits.</summary>
    private void Continue(StreamState stream)
    {
        var needsLookup = stream.Unaddressed.Count > 0 || stream.Unverified.Count > 0;
        if (needsLookup && stream.Lookup is null)
        {
            stream.Lookup = new Lookup(stream);
            _slots.Request(stream.Lookup);
        }
        else if (stream.IsEmpty)
        {
            _streams.Remove(stream.Id);
        }
    }

    private void BeginDelivery(SubscriberQueue queue)
    {
        if (queue.Batches.Count > 0)
        {
            queue.Delivery = new Delivery(queue);
            _slots.Request(queue.Delivery);
            return;
        }

        End(queue);
        Continue(queue.Stream);
    }

    private void End(SubscriberQueue queue)
    {
        queue.Delivery = null;
        queue.Stream.Queues.Remove(queue.Subscriber);
        while (queue.Batches.TryDequeue(out var batch))
        {
            _output.OnUnsubscribed(batch.Stored);
            Settle(batch.Entry, -1);
        }
    }

    /// <summary>A call chooses its batches only now, because they may have changed while it waited for its slot.</summary>
    private void StartAdmitted(Instant now)
    {
        while (_admitted.TryDequeue(out var call))
        {
            var isNeeded = call is Delivery delivery ? Prepare(delivery) : Prepare((Lookup)call);
            if (isNeeded)
            {
                call.FirstAttemptAt = call.Failures == 0 ? now : call.FirstAttemptAt;
                _output.Start(call);
            }
        }
    }

    private bool Prepare(Lookup lookup)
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

    private bool Prepare(Delivery delivery)
    {
        var queue = delivery.Queue;
        if (delivery.Failures == 0)
        {
            delivery.Batches = [.. queue.Batches.Take(_limits.BatchesPerCall)];
        }

        var isCurrent = queue.Delivery == delivery;
        var isWhole = delivery.Batches.Length > 0 && Array.TrueForAll(delivery.Batches, static batch => !batch.Entry.IsDropped);
        if (isCurrent && isWhole)
        {
            return true;
        }

        _slots.Release(delivery);
        if (isCurrent)
        {
            BeginDelivery(queue);
        }

        return false;
    }
}
