using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Engine;

/// <summary>
/// The layout shared by the four failure detection messages: ping, ack, ping request and nack. A sequence number pairs requests with answers. A request
/// also names the target's node id and generation, so that no other node or later generation acknowledges it.
/// </summary>
internal struct ProbeMessage
{
    private const int SequenceField = 1;
    private const int TargetField = 2;
    private const int GenerationField = 3;
    private const int EndpointField = 4;
    private const int TraitsField = 5;
    private const int FeaturesField = 40;

    public ulong Sequence;
    public NodeInstance Target;

    /// <summary>In a ping request, the target's endpoint, which the member that is asked to probe the target may not know.</summary>
    public NodeEndpoint Endpoint;
    public MemberTraits Traits;

    /// <summary>In a client's ping, the client's features. A member that the client has not joined through has no statement of it.</summary>
    public NodeFeatures Features;

    public readonly void Write(ref WireWriter writer, MessageKind kind)
    {
        var mark = writer.Begin((int)kind);
        writer.Number(SequenceField, Sequence);
        if (!Target.Id.IsNone)
        {
            writer.Id(TargetField, Target.Id);
            writer.Number(GenerationField, Target.Generation);
        }

        if (!Endpoint.IsNone)
        {
            writer.Endpoint(EndpointField, Endpoint);
            writer.Number(TraitsField, (int)Traits);
        }

        writer.Number(FeaturesField, (ulong)Features);
        writer.End(mark);
    }

    public static bool TryRead(ReadOnlySpan<byte> body, out ProbeMessage message)
    {
        message = default;
        NodeId id = default;
        ulong generation = 0;
        ulong features = 0;
        var traits = 0;
        var reader = new WireReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case SequenceField:
                    reader.Read(ref message.Sequence);
                    break;
                case TargetField:
                    reader.Read(ref id);
                    break;
                case GenerationField:
                    reader.Read(ref generation);
                    break;
                case EndpointField:
                    reader.Read(ref message.Endpoint);
                    break;
                case TraitsField:
                    reader.Read(ref traits);
                    break;
                case FeaturesField:
                    reader.Read(ref features);
                    break;
            }
        }

        message.Target = new NodeInstance(id, generation);
        message.Traits = (MemberTraits)traits;
        message.Features = (NodeFeatures)features;
        return !reader.Malformed;
    }
}
