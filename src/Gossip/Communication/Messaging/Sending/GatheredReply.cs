using System.ComponentModel;
using System.Text.Json.Serialization;

namespace Gossip;

/// <summary>One member's result for a request that was sent to several members: a reply or an error.</summary>
/// <typeparam name="TReply">The type of the reply.</typeparam>
public sealed class GatheredReply<TReply> : GatheredReplyJson<TReply>
{
    /// <summary>Creates the result of a member that replied.</summary>
    public GatheredReply(NodeInstance target, TReply reply) => (Target, base.Reply) = (target, reply);

    /// <summary>Creates the result of a request that failed.</summary>
    public GatheredReply(NodeInstance target, GossipException error) => (Target, Error) = (target, error);

    /// <summary>Gets the member that was asked. If its id is not in the cluster view, the generation is 0.</summary>
    public NodeInstance Target { get; }

    /// <summary>Gets the name by which logs, metrics and the tool show the target. See <see cref="NodeId.DisplayName"/>.</summary>
    public string TargetName => Target.Id.DisplayName;

    /// <summary>Gets whether there is a reply.</summary>
    public bool Succeeded => Error is null;

    /// <summary>Gets the exception that <c>RequestAsync</c> would have thrown for this member. Null when there is a reply.</summary>
    [JsonConverter(typeof(ErrorJsonConverter))]
    public GossipException? Error { get; }

    /// <summary>Gets the reply.</summary>
    /// <exception cref="GossipException">There is no reply. The thrown exception is <see cref="Error"/>.</exception>
    [JsonIgnore]
    public new TReply Reply => Error is null ? base.Reply! : throw Error;
}

/// <summary>Gives JSON a reply that does not throw. An attribute could rename another property, but that name would ignore the naming policy.</summary>
/// <typeparam name="TReply">The type of the reply.</typeparam>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract class GatheredReplyJson<TReply>
{
    private protected GatheredReplyJson()
    {
    }

    /// <summary>Gets the reply, or the default value if there is none.</summary>
    public TReply? Reply { get; private protected init; }
}
