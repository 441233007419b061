using System.ComponentModel;
using System.Text.Json.Serialization;

namespace Gossip;

/// <summary>One member's result for a request that was sent to several members: a reply or an error.</summary>
/// <typeparam name="TReply">The type of the reply.</typeparam>
public sealed class GatheredReply<TReply>
{
    /// <summary>Creates the result of a member that replied.</summary>
    public GatheredReply(NodeInstance target, TReply reply) => (Target, ReplyOrDefault) = (target, reply);

    /// <summary>Creates the result of a request that failed.</summary>
    public GatheredReply(NodeInstance target, GossipException error) => (Target, Error) = (target, error);

    /// <summary>Gets the member that was asked. If its id is not in the cluster view, the generation is 0.</summary>
    public NodeInstance Target { get; }

    /// <summary>Gets whether there is a reply.</summary>
    public bool Succeeded => Error is null;

    /// <summary>Gets the exception that <c>RequestAsync</c> would have thrown for this member. Null when there is a reply.</summary>
    [JsonConverter(typeof(ErrorJsonConverter))]
    public GossipException? Error { get; }

    /// <summary>Gets the reply.</summary>
    /// <exception cref="GossipException">There is no reply. The thrown exception is <see cref="Error"/>.</exception>
    [JsonIgnore]
    public TReply Reply => Error is null ? ReplyOrDefault! : throw Error;

    /// <summary>Gets the reply, or the default value if there is none. JSON has this property in place of <see cref="Reply"/>, which can throw.</summary>
    [JsonPropertyName("reply")]
    [EditorBrowsable(EditorBrowsableState.Advanced)]
    public TReply? ReplyOrDefault { get; }
}
