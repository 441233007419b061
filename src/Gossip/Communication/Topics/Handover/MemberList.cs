using Gossip.Messaging;

namespace Gossip.Topics;

/// <summary>The payload of the requests and replies of a <see cref="ProxyHandover"/>: node ids, back to back.</summary>
internal static class MemberList
{
    /// <summary>Each client has one successor.</summary>
    private const int MaxCount = ClientProxies.MaxClients;

    public static MessagePayload Encode(IEnumerable<NodeId> members) =>
        MessagePayload.FromBytes(members.Distinct().Take(MaxCount).SelectMany(static id => id.ToArray()).ToArray());

    /// <summary>Returns null if the payload is malformed.</summary>
    public static NodeId[]? Read(MessagePayload payload) => payload.Size % NodeId.Size == 0 && payload.Size <= MaxCount * NodeId.Size
        ? [.. payload.Encoded.ToArray().Chunk(NodeId.Size).Select(static id => NodeId.Read(id))]
        : null;

    public static NodeId[] ReadOrRefuse(MessageContext request) =>
        Read(request.Payload) ?? throw new AnswerException(Answer.Refused("malformed list of members"));
}
