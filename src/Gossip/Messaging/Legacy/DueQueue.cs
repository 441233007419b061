using System.Diagnostics.CodeAnalysis;

namespace Gossip.Messaging;

/// <summary>
/// Schedules the next retry or timeout of each delivery (a reliable message or request that awaits its answer). One timer is set to the earliest due time.
/// Guarded by the caller's lock.
/// </summary>
/// <remarks>
/// Most deliveries use the same interval, and finish long before it elapses. These are kept in a linked list, and are removed as soon as they finish.
/// All other deliveries are kept in a heap. A heap entry stays when its delivery is rescheduled or finishes, and is skipped when it becomes due.
/// </remarks>
/// <param name="timeProvider">The clock.</param>
/// <param name="commonInterval">The interval of the deliveries in the linked list.</param>
/// <param name="onDue">Called when the earliest delivery is due.</param>
internal sealed class DueQueue(TimeProvider timeProvider, TimeSpan commonInterval, TimerCallback onDue)
{
    private readonly PriorityQueue<PendingDelivery, TimeSpan> _heap = new();
    private readonly ITimer _timer = timeProvider.CreateTimer(onDue, null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    private readonly long _startTimestamp = timeProvider.GetTimestamp();
    private PendingDelivery? _first;
    private PendingDelivery? _last;
    private TimeSpan _timerDueAt = TimeSpan.MaxValue;

    /// <summary>The time since the queue was created. It is monotonic.</summary>
    public TimeSpan Now => timeProvider.GetElapsedTime(_startTimestamp);

    /// <summary>Schedules the next retry or timeout of a delivery, no later than its deadline.</summary>
    public void Schedule(PendingDelivery delivery, TimeSpan now, TimeSpan delay)
    {
        Remove(delivery);
        var due = now + delay;
        if (due >= delivery.Deadline)
        {
            due = delivery.Deadline;
        }
        else if (delay == commonInterval && (_last is null || _last.Due <= due))
        {
            Append(delivery);
        }

        delivery.Due = due;
        if (!delivery.IsInLinkedList)
        {
            _heap.Enqueue(delivery, due);
        }

        if (due < _timerDueAt)
        {
            Arm(due);
        }
    }

    /// <summary>Removes a delivery from the linked list. An entry in the heap is skipped later.</summary>
    public void Remove(PendingDelivery delivery)
    {
        if (!delivery.IsInLinkedList)
        {
            return;
        }

        var (previous, next) = (delivery.Previous, delivery.Next);
        if (previous is null)
        {
            _first = next;
        }
        else
        {
            previous.Next = next;
        }

        if (next is null)
        {
            _last = previous;
        }
        else
        {
            next.Previous = previous;
        }

        (delivery.Previous, delivery.Next, delivery.IsInLinkedList) = (null, null, false);
    }

    /// <summary>Takes the next delivery that is due.</summary>
    public bool TryTake(TimeSpan now, [NotNullWhen(true)] out PendingDelivery? delivery)
    {
        delivery = _first;
        if (delivery is not null && delivery.Due <= now)
        {
            Remove(delivery);
            return true;
        }

        while (_heap.TryPeek(out delivery, out var due) && due <= now)
        {
            _heap.Dequeue();
            if (!delivery.HasEnded && !delivery.IsInLinkedList && delivery.Due == due)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Arms the timer for the remaining deliveries, after the due ones were taken.</summary>
    public void Rearm()
    {
        _timerDueAt = TimeSpan.MaxValue;
        if (_first is not null)
        {
            Arm(_first.Due);
        }

        if (_heap.TryPeek(out _, out var due) && due < _timerDueAt)
        {
            Arm(due);
        }
    }

    public void Close()
    {
        _timer.Dispose();
        _heap.Clear();
    }

    private void Append(PendingDelivery delivery)
    {
        (delivery.Previous, delivery.IsInLinkedList) = (_last, true);
        if (_last is null)
        {
            _first = delivery;
        }
        else
        {
            _last.Next = delivery;
        }

        _last = delivery;
    }

    private void Arm(TimeSpan due)
    {
        _timerDueAt = due;
        _timer.FireAfter(due - Now);
    }
}
