using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>Sends reliable messages and requests to nodes for which <see cref="LaneTable.Find"/> has no lane. The bodies are encoded envelopes.</summary>
internal interface IFallbackSender
{
    /// <summary>Whether a reliable message to this generation of a node waits for its outcome. Requests do not count, because they have no order.</summary>
    bool HasMessagesTo(NodeInstance node);

    /// <summary>
    /// Sends a message, unless the node has got a lane and no earlier message waits here. Then it returns null, and the message must take that lane.
    /// </summary>
    ValueTask<SendResult>? TrySend(NodeInstance to, ReadOnlyMemory<byte> body, SendOptions options, Func<NodeInstance, bool> hasLane, CancellationToken token);

    ValueTask<(NodeInstance Target, Answer Answer)> RequestAsync(
        NodeInstance to, ReadOnlyMemory<byte> body, TimeSpan timeout, bool isLibraryRequest, CancellationToken cancellationToken);
}

/// <summary>Receives the reliable messages, requests, answers and cancellations that arrive outside of lanes.</summary>
internal interface IFallbackReceiver
{
    /// <summary>Handles one of them. Returns false when it is malformed.</summary>
    bool TryHandle(MessageKind kind, in MessageOrigin origin, ReadOnlySpan<byte> source);
}
