using Gossip.Messaging;
using Gossip.Swim;

namespace Gossip;

/// <summary>
/// The messaging limits and compression settings of a node. If a target refuses a request or a reliable message because of a limit, the sender gets the reason.
/// </summary>
/// <remarks>
/// Between Orleans silos and their clients, messages wait for room until their timeout. Only <see cref="HandlerBytes"/> and <see cref="MaxPendingBytes"/>
/// limit them, unless you set <see cref="HandlerQueue"/> or <see cref="MaxPending"/>. Under a lasting overload, what would end too late is refused.
/// </remarks>
public sealed class MessagingOptions
{
    private int? _handlerConcurrency;
    private int? _handlerQueue;
    private long? _handlerBytes;
    private int? _maxPending;

    /// <summary>The number of messages that the node handles at the same time, at least 1. Default: 256, and with Orleans 256 for each handler.</summary>
    /// <remarks>
    /// So that slow handlers do not block the others, an idle handler may start one message beyond the limit. The total never exceeds twice the limit. A limit
    /// of 1 is the exception: it is never exceeded, so messages are handled strictly one at a time. The number of threads that handlers occupy is limited, too:
    /// by default to twice the processor count, but at least 8. If you set this property, its value limits both messages and threads.
    /// With Orleans, the default holds for each number of handlers that led to a message, so handlers can await each other. A value that you set holds for all.
    /// </remarks>
    public int HandlerConcurrency
    {
        get => _handlerConcurrency ?? MessageLimits.DefaultConcurrency;
        set => _handlerConcurrency = value;
    }

    /// <summary>
    /// The number of messages that can wait for one handler, at least 0. Default: 1024. All handlers together can queue a seventh more, so that one full
    /// queue leaves room for the other handlers.
    /// </summary>
    /// <remarks>With Orleans, more can wait, unless you set this or <see cref="MaxPending"/>.</remarks>
    public int HandlerQueue
    {
        get => _handlerQueue ?? MessageLimits.DefaultQueue;
        set => _handlerQueue = value;
    }

    /// <summary>
    /// The largest total payload size, in bytes, of all received messages that are waiting or being handled. At least
    /// <see cref="GossipMessaging.MaxMessageSize"/>. Default: 64 MiB.
    /// </summary>
    /// <remarks>
    /// With Orleans, a node takes a quarter of the process's memory, from 64 MiB to 1 GiB, unless you set this, <see cref="HandlerQueue"/> or
    /// <see cref="MaxPending"/>.
    /// </remarks>
    public long HandlerBytes
    {
        get => _handlerBytes ?? MessageLimits.DefaultHandlerBytes;
        set => _handlerBytes = value;
    }

    /// <summary>
    /// The largest payload of a reliable message, request or reply, in bytes, for sending and receiving. Use the same value on all nodes. From
    /// <see cref="GossipMessaging.MaxMessageSize"/> to 1 GiB. Default: 32 MiB.
    /// </summary>
    /// <remarks>
    /// If <see cref="HandlerBytes"/> is smaller, that limit applies instead. Payloads above <see cref="GossipMessaging.MaxMessageSize"/> are sent in parts of
    /// 1 MiB. The target keeps the parts until the last one arrives.
    /// </remarks>
    public int MaxMessageBytes { get; set; } = MessageLimits.DefaultMaxMessage;

    /// <summary>
    /// The largest number of requests and reliable messages from this node that can await their outcome at the same time, at least 1. Default: 65536.
    /// </summary>
    /// <remarks>
    /// A message to several targets counts once for each of them. With Orleans, more can wait, unless you set this or <see cref="HandlerQueue"/>.
    /// </remarks>
    public int MaxPending
    {
        get => _maxPending ?? MessageLimits.DefaultPending;
        set => _maxPending = value;
    }

    /// <summary>
    /// The memory, in bytes, for this node's messages and requests that await their outcome. Further ones are refused at once. One slow node cannot take all
    /// of it. At least <see cref="GossipMessaging.MaxMessageSize"/>. Default: null, which means a quarter of the process's memory, from 64 MiB to 1 GiB.
    /// </summary>
    /// <remarks>Where <see cref="MaxPending"/> applies, as without Orleans, the default refuses no message with <see cref="QueueFullMode.Wait"/>.</remarks>
    public long? MaxPendingBytes { get; set; }

    /// <summary>
    /// The number of messages to one member that can wait for queue space when they are sent with <see cref="QueueFullMode.DropOldest"/>. At least 1.
    /// Default: 1024.
    /// </summary>
    public int SendQueue { get; set; } = MessageLimits.DefaultQueue;

    /// <summary>
    /// The largest number of bytes per second that this node relays between members that cannot reach each other, for example because of a firewall. From 0
    /// to 1 GiB. Default: 8 MiB.
    /// </summary>
    /// <remarks>
    /// The node relays reliable messages, requests, acknowledgements and replies, without reading their content. When the limit is reached, senders must find
    /// another relay. With 0, the node relays nothing, and does not ask other members to relay.
    /// </remarks>
    public int RelayBytes { get; set; } = MessageLimits.DefaultRelayBytes;

    /// <summary>
    /// The time for which each node keeps broadcasts (best-effort messages to <see cref="Target.All"/>) for members that missed them. A member that joins or
    /// reconnects within this time still receives them. Use the same value on all nodes. Either 0, or from 1 s to 10 min. Default: 30 s.
    /// </summary>
    /// <remarks>With 0, a lost message stays lost, and a message that does not fit in a datagram is sent to each member separately.</remarks>
    public TimeSpan BroadcastWindow { get; set; } = BroadcastLimits.DefaultWindow;

    /// <summary>
    /// The largest total size in bytes of the broadcasts that each node keeps for members that missed them. From 8 MiB to 1 GiB. The oldest broadcasts are
    /// removed first. Default: 16 MiB.
    /// </summary>
    public int BroadcastBytes { get; set; } = BroadcastLimits.DefaultBytes;

    /// <summary>
    /// The compressors for payloads, in order of preference. Each message uses the first compressor that all its targets support. Default: empty, so payloads
    /// are not compressed.
    /// </summary>
    /// <remarks>
    /// Every node can read the output of <see cref="BrotliCompressor"/>, even without this option. Nodes announce their other compressors to each other. As an
    /// exception to the order of preference, best-effort messages to <see cref="Target.All"/> use only Brotli. Members that join later receive these messages,
    /// too, and may lack the other compressors.
    /// </remarks>
    public IList<IPayloadCompressor> Compressors { get; } = [];

    /// <summary>
    /// The payload size in bytes above which payloads are compressed, at least 64. A payload that would shrink by less than an eighth is sent uncompressed.
    /// Default: 1024.
    /// </summary>
    public int CompressAbove { get; set; } = MessageLimits.DefaultCompressAbove;

    /// <summary>
    /// The largest decompressed size of a payload, in bytes. Larger payloads are refused before memory is allocated. At least 1024. Default: null, which
    /// means the smaller of <see cref="MaxMessageBytes"/> and <see cref="HandlerBytes"/>.
    /// </summary>
    public int? MaxInflatedSize { get; set; }

    /// <summary>
    /// The number of threads that handlers may occupy at the same time. An application that sets <see cref="HandlerConcurrency"/> may have blocking handlers,
    /// so that value then applies to threads, too.
    /// </summary>
    internal int HandlerThreads => _handlerConcurrency ?? Math.Max(MessageLimits.MinHandlerThreads, 2 * Environment.ProcessorCount);

    /// <summary>The memory from which the default limits follow.</summary>
    internal long ProcessMemory { get; init; } = GC.GetGCMemoryInfo().TotalAvailableMemoryBytes;

    internal bool HasChosenConcurrency => _handlerConcurrency is not null;

    internal bool HasChosenHandlerBytes => _handlerBytes is not null;

    internal bool HasChosenCounts => _handlerQueue is not null || _maxPending is not null;

    /// <summary>The largest message that this node can handle.</summary>
    internal SizeLimit MessageSizeLimit =>
        HandlerBytes < MaxMessageBytes ? new SizeLimit((int)HandlerBytes, nameof(HandlerBytes)) : new SizeLimit(MaxMessageBytes, nameof(MaxMessageBytes));

    internal MessagingOptions Validate()
    {
        CheckCompression();
        ArgumentOutOfRangeException.ThrowIfLessThan(SendQueue, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(HandlerConcurrency, 1);
        ArgumentOutOfRangeException.ThrowIfNegative(HandlerQueue);
        ArgumentOutOfRangeException.ThrowIfLessThan(HandlerBytes, GossipMessaging.MaxMessageSize);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxMessageBytes, GossipMessaging.MaxMessageSize);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(MaxMessageBytes, MessageLimits.MaxMessageBytesLimit);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxPending, 1);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxPendingBytes ?? long.MaxValue, GossipMessaging.MaxMessageSize, nameof(MaxPendingBytes));
        ArgumentOutOfRangeException.ThrowIfNegative(RelayBytes);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(RelayBytes, MessageLimits.MaxMessageBytesLimit);
        if (BroadcastWindow != TimeSpan.Zero)
        {
            ArgumentOutOfRangeException.ThrowIfLessThan(BroadcastWindow, MessageLimits.MinBroadcastWindow);
            ArgumentOutOfRangeException.ThrowIfGreaterThan(BroadcastWindow, MessageLimits.MaxBroadcastWindow);
        }

        ArgumentOutOfRangeException.ThrowIfLessThan(BroadcastBytes, BroadcastLimits.MinBytes);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(BroadcastBytes, BroadcastLimits.MaxBytes);
        return this;
    }

    private void CheckCompression()
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(CompressAbove, MessageLimits.MinCompressAbove);
        ArgumentOutOfRangeException.ThrowIfLessThan(MaxInflatedSize ?? MessageLimits.MinInflated, MessageLimits.MinInflated, nameof(MaxInflatedSize));
        HashSet<int> ids = [];
        foreach (var compressor in Compressors)
        {
            var takesBrotliId = compressor is { Id: BrotliCompressor.BrotliId } and not BrotliCompressor;
            if (compressor is not { Id: > PayloadCompression.None and <= byte.MaxValue } || takesBrotliId || !ids.Add(compressor.Id))
            {
                throw new ArgumentException(
                    $"{nameof(Compressors)} has a null, duplicate or wrongly numbered entry (name '{compressor?.Name}', number {compressor?.Id}). "
                    + $"Add each compressor once, and number custom compressors from 64 to {byte.MaxValue}.");
            }
        }
    }
}
