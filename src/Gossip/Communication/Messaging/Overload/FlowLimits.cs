namespace Gossip.Messaging;

/// <summary>How much may wait for handlers.</summary>
/// <param name="PlacesPerHandler">The number of messages for one handler.</param>
/// <param name="PlacesInAll">The number of messages for all handlers together.</param>
/// <param name="BytesPerHandler">The bytes of one handler's unfinished messages.</param>
internal readonly record struct QueueLimits(int PlacesPerHandler, long PlacesInAll, long BytesPerHandler)
{
    public static QueueLimits None => new(int.MaxValue, long.MaxValue, long.MaxValue);
}

/// <summary>
/// The limits that hold on one node when messages come faster than they are handled. <see cref="FlowDefaults"/> chooses them when the node starts, and no other
/// code knows why. A limit that does not apply is the largest number of its type.
/// </summary>
/// <remarks>
/// A message waits at its receiver, because only that knows its handler. A queue at the sender would either hold up the messages for other handlers, or
/// reorder those for one handler of several types.
/// </remarks>
internal sealed record FlowLimits
{
    /// <summary>One handler, node or type may take this multiple of the room that it leaves to the others: seven eighths, if it is alone.</summary>
    public const int ShareFactor = 7;

    // What the node receives.

    /// <summary>For messages whose senders prefer a wait to a refusal (<see cref="Arrival.MayWait"/>).</summary>
    public required QueueLimits PatientQueue { get; init; }

    /// <summary>The queue limits for messages whose senders prefer a refusal.</summary>
    public required QueueLimits ImpatientQueue { get; init; }

    /// <summary>The memory for all messages that wait or run.</summary>
    public required long HandlerBytes { get; init; }

    /// <summary>The memory for the publications in all inboxes.</summary>
    public required long InboxBytes { get; init; }

    /// <summary>The most that the headers and objects of a message count beside its payload.</summary>
    public required long OverheadBytes { get; init; }

    /// <summary>Whether each handler has a <see cref="DeadlineMargin"/>. Queues that are limited by count are short, and need none.</summary>
    public required bool UsesMargins { get; init; }

    /// <summary>The number of calls that one handler runs at once, for each number of <see cref="Arrival.Hops"/>. See <see cref="ReadyMessages"/>.</summary>
    public required int RunningPerHandler { get; init; }

    /// <summary>The number of calls that all handlers run at once.</summary>
    public required int RunningInAll { get; init; }

    /// <summary>
    /// Replaces <see cref="RunningInAll"/> for a handler without a running call. It is higher, so that busy handlers cannot starve an idle one.
    /// </summary>
    public required long RunningInAllForIdle { get; init; }

    /// <summary>The number of threads that handlers occupy. A handler that occupies none may double it.</summary>
    public required int Threads { get; init; }

    /// <summary>How often late messages are taken out of the queues. Infinite if the queues are limited by count.</summary>
    public required TimeSpan SweepPeriod { get; init; }

    /// <summary>The flow-control window that the node announces: the number of unfinished messages from each sender that may not wait.</summary>
    public int Window => ImpatientQueue.PlacesPerHandler;

    /// <summary>Whether only memory limits what waits here. Two such nodes need no window between them.</summary>
    public bool LetsMessagesWait => PatientQueue.PlacesPerHandler == int.MaxValue && PatientQueue.PlacesInAll == long.MaxValue;

    /// <summary>Whether a handler can use all its slots and still leave some to the others.</summary>
    public bool HasSlotsPerHandler => RunningInAll > RunningPerHandler;

    /// <summary>
    /// The number of running calls of one handler that causes a warning. Each number of hops has its own slots, so handlers that send in a cycle can multiply
    /// them.
    /// </summary>
    public int RunningUntilWarning => HasSlotsPerHandler ? 2 * RunningPerHandler : int.MaxValue;

    // What the node sends.

    /// <summary>The number of calls that await their outcome, to all nodes together.</summary>
    public required int PendingCalls { get; init; }

    /// <summary>The number of messages of one type to one node, beyond which a message follows its <see cref="SendOptions.WhenFull"/>.</summary>
    public required int PendingCallsPerKind { get; init; }

    /// <summary>The number of messages to one node that can wait for a slot with <see cref="QueueFullMode.DropOldest"/>.</summary>
    public required int DroppableCalls { get; init; }

    /// <summary>The memory for the calls that await their outcome.</summary>
    public required long PendingBytes { get; init; }

    /// <summary>The memory for messages with <see cref="QueueFullMode.Wait"/>: either <see cref="PendingBytes"/>, which they then share, or no limit.</summary>
    public required long PatientPendingBytes { get; init; }

    /// <summary>The size of the replies that may be under way to one node. Their frames can take twice that.</summary>
    public required long ReplyBytesPerNode { get; init; }

    /// <summary>The size of the replies that may be under way to all nodes together. <see cref="ShareFactor"/> limits one node's part.</summary>
    public required long ReplyBytesInAll { get; init; }

    /// <summary>
    /// Whether calls with this mode are charged to <see cref="PendingCallQuota"/>. Calls without a memory limit are not, so they take no memory from other
    /// calls.
    /// </summary>
    public bool Bounds(QueueFullMode whenFull) => whenFull != QueueFullMode.Wait || PatientPendingBytes < long.MaxValue;
}
