using Gossip;

namespace Orleans.Clustering.Gossip;

/// <summary>What a silo's ports answer to a connection attempt.</summary>
internal enum PortProbeResult
{
    /// <summary>The ports have not been checked, or only one refuses and the other gives no answer.</summary>
    None,

    /// <summary>No port accepts or refuses: the address is gone, or the host is lost or cut off.</summary>
    Silent,

    /// <summary>Only one port accepts. So the process exists, and a firewall may be in the way.</summary>
    Mixed,

    /// <summary>All ports accept.</summary>
    Accepting,

    /// <summary>All ports refuse.</summary>
    Refusing,
}

/// <summary>What this node knows of a suspect at one moment.</summary>
/// <param name="Verdict">
/// Its verdict. <c>Ended</c> means refusing and unlisted, or replaced by a newer process. It says nothing of a liveness connection.
/// </param>
/// <param name="IsDead">Whether gossip has declared it dead.</param>
/// <param name="MayReportSilence">Whether the options allow a report for silence.</param>
/// <param name="HearsOthers">Whether any other member is running. Otherwise the fault may be this node's own.</param>
internal readonly record struct SuspectSnapshot(MemberVerdict Verdict, bool IsDead, bool MayReportSilence, bool HearsOthers)
{
    public bool IsUnlisted => Verdict is MemberVerdict.Unlisted or MemberVerdict.Ended;

    /// <inheritdoc cref="global::Gossip.ClusterMember.IsEndProven"/>
    public bool IsEndProven { get; init; }

    /// <inheritdoc cref="global::Gossip.ClusterMember.IsProofDirect"/>
    public bool IsProofDirect { get; init; }
}
