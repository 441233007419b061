namespace Gossip.Messaging;

/// <content>
/// Holds back messages that overtook earlier ones, so that ordered handlers get them in order. Only the message format of version 0.1 needs this, because the
/// current format (<see cref="LanePeer"/>) delivers in order.
/// </content>
internal sealed partial class HandlerDispatcher
{
    /// <summary>The interval at which held messages are checked for timeouts.</summary>
    private static readonly TimeSpan SweepPeriod = TimeSpan.FromSeconds(1);

    private readonly ITimer _sweep;
    private readonly HashSet<ArrivalOrder> _orders = []; // one for each sender with messages that wait for an earlier one

    /// <summary>Records the arrival of a reliable message that reaches no handler. Releases later messages that were waiting for it.</summary>
    public void RecordArrival(ArrivalOrder order, ulong sequence, ulong oldest)
    {
        lock (_gate)
        {
            order.RecordArrival(sequence, oldest);
            Release(order);
            StartSlots();
        }
    }

    /// <summary>
    /// Handles a duplicate of a reliable message. Only records <paramref name="oldest"/>, the number of the oldest message for which the sender still awaits an
    /// answer. The duplicate must not count as an arrival, because another thread may be about to enqueue the first copy.
    /// </summary>
    public void AdvanceOldest(ArrivalOrder order, ulong oldest)
    {
        lock (_gate)
        {
            order.AdvanceOldest(oldest);
            Release(order);
            StartSlots();
        }
    }

    /// <summary>Keeps a message until the earlier ones have arrived. Called with the lock held.</summary>
    private void Hold(ArrivalOrder order, in InboundMessage message)
    {
        order.Hold(message.Context.Id, message);
        if (_orders.Add(order) && _orders.Count == 1)
        {
            _sweep.Change(SweepPeriod, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>Releases, in order, the held messages whose predecessors have all arrived.</summary>
    private void Release(ArrivalOrder? order)
    {
        if (order is null || order.HeldCount == 0)
        {
            return;
        }

        while (order.TryRelease(out var message))
        {
            EnterGates(message);
        }

        if (order.HeldCount == 0)
        {
            _orders.Remove(order);
        }
    }

    /// <summary>
    /// Releases held messages that have timed out. They are then refused as expired, so they do not stay in memory after their sender has died.
    /// </summary>
    private void Sweep()
    {
        lock (_gate)
        {
            foreach (var order in _orders.ToArray())
            {
                foreach (var message in order.Take(message => _time.GetElapsedTime(message.Arrived) >= message.Timeout))
                {
                    EnterGates(message);
                }

                if (order.HeldCount == 0)
                {
                    _orders.Remove(order);
                }
            }

            StartSlots();
            if (_orders.Count > 0)
            {
                _sweep.Change(SweepPeriod, Timeout.InfiniteTimeSpan);
            }
        }
    }
}
