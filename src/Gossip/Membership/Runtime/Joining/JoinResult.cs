using System.Text.Json.Serialization;

namespace Gossip;

/// <summary>The reason why a join through one address failed.</summary>
public enum JoinFailure
{
    /// <summary>The join succeeded.</summary>
    None = 0,

    /// <summary>The host name could not be resolved.</summary>
    Unresolvable,

    /// <summary>No process accepts connections at the address.</summary>
    Unreachable,

    /// <summary>A process accepted the connection, but did not answer in time. That process might not be a gossip node.</summary>
    TimedOut,

    /// <summary>The remote node belongs to another cluster or service.</summary>
    ClusterMismatch,

    /// <summary>The remote node does not accept this protocol or application version.</summary>
    VersionMismatch,

    /// <summary>The address is this node's own.</summary>
    Self,

    /// <summary>Another running process has this node's identity.</summary>
    DuplicateId,

    /// <summary>The cluster knows a later generation of this node. The node raises its generation and tries again.</summary>
    StaleGeneration,

    /// <summary>The remote node's member table is full.</summary>
    Full,

    /// <summary>This node stopped or left during the join.</summary>
    Stopped,

    /// <summary>One of the nodes cannot decrypt the other's packets, because their encryption keys or cluster names differ.</summary>
    KeyMismatch,

    /// <summary>
    /// The remote node has not joined its own cluster yet, so it cannot tell whether all members support this node's protocol. This node tries again.
    /// </summary>
    NotReady,

    /// <summary>The remote web server refused the bearer token (see <see cref="WebOptions.Token"/>).</summary>
    TokenRefused,

    /// <summary>Only one of the nodes uses TLS, or they have no TLS version in common (see <see cref="GossipOptions.Tls"/>).</summary>
    TlsMismatch,

    /// <summary>One of the nodes refused the certificate of the other (see <see cref="GossipOptions.Tls"/>).</summary>
    CertificateRefused,

    /// <summary>One node's certificate was issued for a different <see cref="NodeId"/>.</summary>
    NodeIdRefused,
}

/// <summary>The result of a join through one address.</summary>
/// <param name="Address">The address as it was given.</param>
/// <param name="Failure">The reason for the failure, or <see cref="JoinFailure.None"/>.</param>
/// <param name="By">The node that accepted this one, or null.</param>
/// <param name="Error">An exception that describes the failure and how to fix it, or null if the join succeeded.</param>
public sealed record JoinResult(
    string Address, JoinFailure Failure, NodeInstance? By, [property: JsonConverter(typeof(ErrorJsonConverter))] GossipException? Error)
{
    /// <summary>Gets whether the node joined through this address.</summary>
    public bool Succeeded => Failure == JoinFailure.None;

    /// <summary>The error's text without <see cref="Address"/>, for messages that have already named it. Null if the error has no such part.</summary>
    internal string? Problem { get; init; }

    /// <summary>The endpoint that was tried, if it reads differently from <see cref="Address"/>.</summary>
    internal string? Resolved { get; init; }

    internal string DescribeProblem() => Resolved is null ? Problem ?? Error!.Message : $"at {Resolved}, {Problem}";
}

/// <summary>Describes a failed join. The message says what to change.</summary>
public sealed class GossipJoinException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public GossipJoinException(JoinFailure failure, string message)
        : base(message) => Failure = failure;

    /// <summary>Gets the reason.</summary>
    public JoinFailure Failure { get => (JoinFailure)Get(0); private init => Set((int)value); }
}
