using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>Compares the versions and cluster names in a join message with this node's, and explains a mismatch. Both sides of a join use it.</summary>
internal sealed class JoinCompatibility(EngineContext context)
{
    /// <summary>Takes the place of the application version in a refusal, because that is the only text that an old node prints.</summary>
    public const string TooOldNotice = "Orleans.Gossip 0.15, which needs 0.14 or later on every node: update this node to 0.14 first";

    public const string TooOldReason = "runs Orleans.Gossip 0.13 or older. Update all nodes to 0.14 first";

    /// <summary>Whether a node lacks a feature that this one has, and relies on.</summary>
    public static bool IsTooOld(NodeFeatures features, NodeFeatures own) => (own & NodeFeatures.Required & ~features) != NodeFeatures.None;

    /// <summary>Gets the reason why this node refuses a newcomer of another cluster.</summary>
    /// <param name="difference">How the names differ, or null if the newcomer has not sent its names.</param>
    public static string DescribeOtherCluster(string? difference) => $"it belongs to another cluster{(difference is null ? "" : $": {difference}")}. "
        + "Give both nodes the same ClusterName and ServiceId, or remove this node's address from its seeds";

    /// <summary>Gets the reason why this node refuses the other one, or null if the two are compatible.</summary>
    public string? GetMismatchReason(in JoinMessage other, string otherDescription)
    {
        if (!context.Options.Versions.Overlaps(other.Versions))
        {
            return DescribeProtocolMismatch(other);
        }

        return context.Options.AcceptsApplicationVersion?.Invoke(other.ApplicationVersion) == false
            ? $"{otherDescription} runs application version '{UntrustedText.Clean(other.ApplicationVersion)}', "
                + "which this node's AcceptApplicationVersion refuses"
            : null;
    }

    /// <summary>Works out why the other node refused this one, from the versions in its reply. The reply itself carries no reason text.</summary>
    public string GetRefusalReason(in JoinMessage reply) => !context.Options.Versions.Overlaps(reply.Versions)
        ? DescribeProtocolMismatch(reply)
        : $"the other node, with application version '{UntrustedText.Clean(reply.ApplicationVersion)}', "
            + $"does not accept '{UntrustedText.Clean(context.Options.ApplicationVersion)}', the version of this node";

    public string? CompareNames(in JoinMessage other) => other.Names is { } names ? context.Options.Names?.DescribeDifference(names) : null;

    private string DescribeProtocolMismatch(in JoinMessage other) =>
        $"the nodes have no protocol version in common: this node reads {context.Options.Versions}, but the other one reads {other.Versions}";

    /// <summary>
    /// Finds the member that has opened a starting sender's data directory at least as often. That member may only stall, and if the sender took its place,
    /// neither could vote again.
    /// </summary>
    public MemberStatement? FindNewerCopy(in JoinMessage message, NodeInstance sender)
    {
        var isOutdated = message.NewOpening > 0 && message.NewOpening <= context.Options.FindOpening(sender.Id, message.ReplicaId);
        return isOutdated && context.Table.TryFind(sender.Id, out var known) && known.Instance != sender
            ? known.ToStatement(context.Now.Time, history: false)
            : null;
    }
}
