namespace Gossip.Messaging;

/// <summary>
/// The texts of refusals. Most are created by the target, and sent back to the sender. The sender itself creates <see cref="QueueFull"/>,
/// <see cref="Dropped"/> and <see cref="TooManyPending"/>, and those for a reply that it cannot read. <see cref="FailureReasons"/> reads them.
/// </summary>
internal static class Refusal
{
    /// <summary>The target has restarted: the message was addressed to a different generation.</summary>
    public const string WrongGeneration = "generation";

    /// <summary>On its own, this text means <see cref="FailureReason.LibraryBusy"/>.</summary>
    public const string Overloaded = "overloaded";

    public const string TargetQueueFull = $"{Overloaded}: the target's handler queue is full (MessagingOptions.HandlerQueue)";
    public const string TargetBufferFull = $"{Overloaded}: the target's buffer for received messages is full (MessagingOptions.HandlerBytes)";
    public const string Stopping = "stopping";
    public const string NotLeader = "the node does not lead this election. If it holds a lock of that name, send to that node instead";
    public const string SenderForgotten = "the member had given this node up, and may lack the message";

    // A member reports the fate of the client that handles a request to a topic with these reasons, because only refusals can be sent.
    public const string ClientUnreachable = "the client that handles the topic cannot be reached";
    public const string ClientLeft = "the client that got the request is gone";

    public const string UnknownCodecPrefix = "unknown codec";
    public const string UnknownCompressionPrefix = "unknown compression";

    public const string Malformed = "the compressed payload is malformed";
    public const string DecompressedTooLargePrefix = "the decompressed payload would have"; // the size and the limit are appended
    public const string Expired = "expired in the target's handler queue: check MessagingOptions.HandlerConcurrency and HandlerOptions.MaxConcurrency";
    public const string QueueFull = "the member receives more slowly than this node sends, so the send queue (8 MiB) is full";
    public const string Dropped = "dropped for a newer message: too many messages to this member were waiting (MessagingOptions.SendQueue)";
    public const string MissingParts = "some parts of the large payload are missing";
    public const string TooManyPending = "this node is at its limit of unfinished sends (MessagingOptions.MaxPending)";
    public const string TooLargePrefix = "too large";

    public static string SlowNode(string node) => $"{Overloaded}: {node} answers too slowly, and the calls that wait for it have used up their memory. "
        + "Send less at once, or raise MessagingOptions.MaxPendingBytes on the sender";

    public static string SlowHandler(string node) => $"{TargetBufferFull}. A handler of {node} is too slow. Send less at once, or raise that option there";

    public static string HandlerBehind(string node) => $"{Overloaded}: a handler of {node} is so far behind that it would not finish the message in time. "
        + "Send less, or check MessagingOptions.HandlerConcurrency and the handler's own options there";

    public static string UnknownCodec(int id) =>
        $"{UnknownCodecPrefix} {id}: add it to GossipOptions.MessageTypes on every node that may receive it, or use another codec";

    public static string UnknownCompression(int id) => $"{UnknownCompressionPrefix} {id}: add it to MessagingOptions.Compressors on every node";
}
