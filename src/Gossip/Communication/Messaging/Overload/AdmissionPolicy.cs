namespace Gossip.Messaging;

/// <summary>What happens to a message that arrives for a handler.</summary>
internal enum Admission
{
    /// <summary>It gets a slot at once, unless its handler's own options hold it back.</summary>
    Start,

    Wait,

    /// <summary>Refused, because too many messages wait.</summary>
    NoPlace,

    /// <summary>Refused, because the unfinished messages take too much memory.</summary>
    NoMemory,

    /// <summary>Refused, because the handler was disposed or the node has stopped.</summary>
    Closed,
}

/// <summary>What the messages of one handler, or of all handlers, take now. The lock of <see cref="HandlerDispatcher"/> guards all changes.</summary>
internal sealed class HandlerLoad
{
    /// <summary>The number of waiting messages. The copies of a message for several handlers count once.</summary>
    public int Places { get; set; }

    /// <summary>The size of the messages that wait or run.</summary>
    public long Bytes { get; set; }

    /// <summary>The number of calls that have begun, and not ended.</summary>
    public int Running { get; set; }

    /// <summary>The number of those that occupy a thread, as opposed to being suspended in an await.</summary>
    public int Threads { get; set; }

    /// <summary>Whether a call of the handler has ever sent. Until then, none can be waiting for a message with more hops.</summary>
    public bool HasSent { get; set; }
}

/// <summary>Decides whether a message starts, waits or is refused. Pure.</summary>
internal static class AdmissionPolicy
{
    public static bool IsAccepted(this Admission admission) => admission is Admission.Start or Admission.Wait;

    /// <param name="limits">The limits.</param>
    /// <param name="node">The load of all handlers.</param>
    /// <param name="handler">The load of the handler against whose share the message counts.</param>
    /// <param name="size">The size of the payload.</param>
    /// <param name="mayWait">See <see cref="Arrival.MayWait"/>.</param>
    public static Admission Evaluate(FlowLimits limits, HandlerLoad node, HandlerLoad handler, int size, bool mayWait)
    {
        var queue = mayWait ? limits.PatientQueue : limits.ImpatientQueue;
        var freeBytes = limits.HandlerBytes - node.Bytes;
        if (size > freeBytes || handler.Bytes / FlowLimits.ShareFactor > freeBytes || handler.Bytes + size > queue.BytesPerHandler)
        {
            return Admission.NoMemory;
        }

        var waiting = handler.Places;
        if (waiting == 0 && handler.Running < limits.RunningPerHandler && HasCapacity(limits, node, handler))
        {
            return Admission.Start;
        }

        var freePlaces = queue.PlacesInAll - node.Places;
        return waiting < queue.PlacesPerHandler && waiting / FlowLimits.ShareFactor < freePlaces ? Admission.Wait : Admission.NoPlace;
    }

    /// <summary>Whether the limits for all handlers let one of them have another slot.</summary>
    public static bool HasCapacity(FlowLimits limits, HandlerLoad node, HandlerLoad handler)
    {
        var runningInAll = handler.Running == 0 ? limits.RunningInAllForIdle : limits.RunningInAll;
        var threads = handler.Threads == 0 ? 2L * limits.Threads : limits.Threads;
        return node.Running < runningInAll && node.Threads < threads;
    }
}
