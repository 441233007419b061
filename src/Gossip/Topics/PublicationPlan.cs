namespace Gossip.Topics;

/// <summary>
/// The recipients of a publication. Every node with a matching subscription that has no queue group is a recipient. Each queue group has a list of
/// candidate nodes that are tried in order, alive members before suspected ones.
/// </summary>
internal sealed class PublicationPlan
{
    private PublicationPlan(SortedSet<NodeInstance> ungroupedNodes, List<(string, Queue<NodeInstance>)> groups) =>
        (UngroupedNodes, Groups) = (ungroupedNodes, groups);

    /// <summary>The nodes with a matching subscription that has no queue group.</summary>
    public IReadOnlyCollection<NodeInstance> UngroupedNodes { get; }

    /// <summary>The queue groups, each with its nodes in the order in which they are tried.</summary>
    public IReadOnlyList<(string Group, Queue<NodeInstance> Candidates)> Groups { get; }

    public bool IsEmpty => UngroupedNodes.Count == 0 && Groups.Count == 0;

    /// <param name="found">The subscribers of the topic, in any order and with duplicates.</param>
    /// <param name="stateOf">Gets the member state of a node instance.</param>
    /// <param name="nextRoundRobinIndex">Gets and advances the round-robin counter of a queue group.</param>
    public static PublicationPlan Create(IEnumerable<Subscriber> found, Func<NodeInstance, MemberState> stateOf, Func<string, int> nextRoundRobinIndex)
    {
        SortedSet<NodeInstance> ungroupedNodes = new(ById);
        SortedDictionary<string, SortedSet<NodeInstance>> groups = new(StringComparer.Ordinal);
        foreach (var (node, group) in found)
        {
            if (stateOf(node) is not (MemberState.Alive or MemberState.Suspect))
            {
                continue; // a node that is leaving or gone accepts no publications
            }

            if (group is null)
            {
                ungroupedNodes.Add(node);
            }
            else if (groups.TryGetValue(group, out var nodes))
            {
                nodes.Add(node);
            }
            else
            {
                groups.Add(group, new SortedSet<NodeInstance>(ById) { node });
            }
        }

        return new PublicationPlan(
            ungroupedNodes, [.. groups.Select(group => (group.Key, OrderCandidates(group.Value, stateOf, nextRoundRobinIndex(group.Key))))]);
    }

    private static Comparer<NodeInstance> ById { get; } = Comparer<NodeInstance>.Create(static (a, b) =>
        a.Id.CompareTo(b.Id) is var order and not 0 ? order : a.Generation.CompareTo(b.Generation));

    private static Queue<NodeInstance> OrderCandidates(SortedSet<NodeInstance> nodes, Func<NodeInstance, MemberState> stateOf, int offset)
    {
        var alive = nodes.Where(node => stateOf(node) == MemberState.Alive).ToArray();
        var suspected = nodes.Except(alive).ToArray();
        return new Queue<NodeInstance>([.. Rotated(alive, offset), .. Rotated(suspected, offset)]);
    }

    private static IEnumerable<NodeInstance> Rotated(NodeInstance[] nodes, int offset)
    {
        if (nodes.Length == 0)
        {
            return nodes;
        }

        var first = (int)((uint)offset % (uint)nodes.Length);
        return nodes[first..].Concat(nodes[..first]);
    }
}
