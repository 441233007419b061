using Gossip.Agreement;
using Gossip.Primitives;

namespace Gossip.Coordination;

/// <summary>A node that does not support a large store, or a voter whose version is unknown.</summary>
/// <param name="Name">The name in messages.</param>
/// <param name="HasSmallStore">Whether the node's version can read a small store, so that a large one excludes it.</param>
/// <param name="IsMissing">Whether the node is a voter that the view lacks. It may well have the present version.</param>
internal sealed record OutdatedNode(string Name, bool HasSmallStore, bool IsMissing = false)
{
    private const int MaxNamed = 5;

    /// <summary>Finds such nodes among the present members, the voters, and the given clients.</summary>
    /// <remarks>A dead member counts only if it votes. Otherwise each old process that crashed during an upgrade would hold the store back for hours.</remarks>
    public static List<OutdatedNode> Find(ClusterView view, Configuration? voters, IEnumerable<string> clients) =>
    [
        .. view.Members
            .Where(member => member.IsPresent || voters?.HasVoterOn(member.Id) == true)
            .Where(static member => !member.IsLocal && !member.Capabilities.UsesLargeStore)
            .Select(static member =>
                new OutdatedNode(AgreementPeer.Describe(member.Id, member.Endpoint), member.IsPresent && member.Capabilities.UsesStore)),
        .. FindUnknownVoters(view, voters).Select(static voter => new OutdatedNode(voter.DisplayName, HasSmallStore: false, IsMissing: true)),
        .. clients.Where(static client => client.Length > 0).Distinct(StringComparer.Ordinal).Select(static client =>
            new OutdatedNode($"the client {UntrustedText.Clean(client)}", HasSmallStore: true)),
    ];

    public static IEnumerable<NodeId> FindUnknownVoters(ClusterView view, Configuration? voters) =>
        (voters?.Acceptors ?? []).Select(static voter => voter.Node).Where(voter => view.Find(voter) is null);

    public static string DescribeObstacle(IReadOnlyList<OutdatedNode> nodes) =>
        "The limits rise to 1 MiB per value and 64 MiB in total once every node supports them."
        + string.Concat(nodes.GroupBy(static node => node.IsMissing).Select(static group => group.Key
            ? $" The version of a missing voter is unknown: start {List([.. group])}, or add a node to replace it."
            : $" Upgrade the library on {List([.. group])}."));

    public static string DescribeExclusion(IReadOnlyList<OutdatedNode> nodes) =>
        $"The store has outgrown the limits of older library versions, so their nodes cannot read it or vote on it. Upgrade the library on {List(nodes)}.";

    private static string List(IReadOnlyList<OutdatedNode> nodes) =>
        string.Join(", ", nodes.Take(MaxNamed).Select(static node => node.Name)) + (nodes.Count > MaxNamed ? $" and {nodes.Count - MaxNamed} more" : "");
}
