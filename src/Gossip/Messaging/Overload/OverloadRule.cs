namespace Gossip.Messaging;

/// <summary>The limits that hold on one node when messages come faster than they are handled.</summary>
/// <remarks>
/// A message waits at its receiver, because only that knows its handler. A queue at the sender would either hold up the messages for other handlers, or
/// reorder those for one handler of several types.
/// </remarks>
internal sealed class OverloadRule
{
    /// <summary>One handler, node or type may take this multiple of the room that it leaves to the others: seven eighths, if it is alone.</summary>
    public const int ShareFactor = 7;

    private const long MaxDefaultBytes = 1L << 30;
    private const long MinReplyBytes = 64L << 20;

    private readonly bool _boundsAllCalls;

    public OverloadRule(MessagingOptions options, bool hasOrleans)
    {
        var quarterOfMemory = Math.Clamp(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 4, MessageLimits.DefaultHandlerBytes, MaxDefaultBytes);
        Options = options;
        LetsMessagesWait = hasOrleans && !options.HasChosenCounts;
        IsConcurrencyPerHandler = hasOrleans && !options.HasChosenConcurrency;
        HandlerBytes = LetsMessagesWait && !options.HasChosenHandlerBytes ? quarterOfMemory : options.HandlerBytes;
        PendingBytes = options.MaxPendingBytes ?? quarterOfMemory;
        ReplyBytes = LetsMessagesWait ? Math.Max(PendingBytes / 2, MinReplyBytes) : MinReplyBytes;
        Slots = LetsMessagesWait ? int.MaxValue : options.MaxPending;
        _boundsAllCalls = LetsMessagesWait || options.MaxPendingBytes is not null;
    }

    public MessagingOptions Options { get; }

    /// <summary>Whether only memory limits the messages between this node and others of its kind. Otherwise their number does too.</summary>
    public bool LetsMessagesWait { get; }

    /// <summary>Whether each handler has <see cref="MessagingOptions.HandlerConcurrency"/> to itself. Otherwise all share it.</summary>
    public bool IsConcurrencyPerHandler { get; }

    /// <summary>Whether a handler of the library, such as that of an inbox, may wait for room. It must take no other handler's slot meanwhile.</summary>
    public bool LetsHandlersWait => LetsMessagesWait && IsConcurrencyPerHandler;

    /// <summary>The memory for received messages that wait or run.</summary>
    public long HandlerBytes { get; }

    /// <summary>The memory for this node's calls that await their outcome.</summary>
    public long PendingBytes { get; }

    /// <summary>The number of those calls, to all nodes together.</summary>
    public int Slots { get; }

    /// <summary>The size of the replies that may be under way to one node. Their frames can take twice that.</summary>
    public long ReplyBytes { get; }

    /// <summary>What a request does at <see cref="MessagingOptions.MaxPending"/>.</summary>
    public QueueFullMode RequestsWhenFull => LetsMessagesWait ? QueueFullMode.Wait : QueueFullMode.Fail;

    /// <summary>Whether <see cref="PendingBytes"/> limits a call. Where numbers limit, programs rely on it that a sender never refuses to wait.</summary>
    public bool Bounds(QueueFullMode whenFull) => _boundsAllCalls || whenFull != QueueFullMode.Wait;
}
