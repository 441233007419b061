using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>
/// The layout shared by the four failure detection messages: ping, ack, ping request and nack. A sequence number pairs requests with answers. A request
/// also names the target's node id and generation, so that no other node or later generation acknowledges it.
/// </summary>
[WireMessage(IsDescribed = true)]
internal partial struct ProbeMessage
{
    [Field(1)]
    public ulong Sequence { get; set; }

    [Field(2, Generation = 3, IsOptional = true)]
    public NodeInstance Target { get; set; }

    /// <summary>In a ping request, the target's endpoint, which the member that is asked to probe the target may not know.</summary>
    [Field(4, IsOptional = true)]
    public NodeEndpoint Endpoint { get; set; }

    [Field(5, When = nameof(HasEndpoint))]
    public MemberTraits Traits { get; set; }

    /// <summary>In a client's ping, the client's features. A member that the client has not joined through has no statement of it.</summary>
    [Field(40)]
    public NodeFeatures Features { get; set; }

    private readonly bool HasEndpoint => !Endpoint.IsNone;

    public readonly void Write(ref WireWriter writer, MessageKind kind) => Write(ref writer, (int)kind, this);
}
