using System.Collections.Immutable;

namespace Gossip.Messaging;

/// <summary>One of the messages that carry a publication to its subscribers.</summary>
/// <param name="Nodes">The nodes that get the message.</param>
/// <param name="GroupsOnly">Whether the message is only for queue groups, so that subscriptions without a group do not receive it.</param>
/// <param name="Duties">The node that was chosen for each queue group.</param>
/// <param name="HasAlternatives">
/// Whether the message goes to nodes chosen for queue groups. A send to an unreachable node then fails early, which leaves time for a failover.
/// </param>
internal sealed record PublicationMessage(ImmutableArray<NodeInstance> Nodes, bool GroupsOnly, IReadOnlyList<GroupRecipient> Duties, bool HasAlternatives);

/// <summary>
/// Tracks the delivery of a publication. If the node chosen for a queue group definitely did not handle the publication, the group's next node is
/// tried. If the node may have handled it, no other node is tried.
/// </summary>
internal sealed class PublicationProgress(PublicationPlan plan)
{
    private readonly SortedDictionary<NodeId, PublishedTarget> _own = [];
    private readonly List<Group> _groups = [.. plan.Groups.Select(static group => new Group(group.Group, group.Candidates))];
    private readonly List<NodeInstance> _again = [];
    private bool _hasBegun;

    /// <summary>The outcomes so far.</summary>
    public PublishResult Result => new([.. _own.Values, .. _groups.Where(static group => group.Result is not null).Select(static group => group.Result!.Value)]);

    /// <summary>The number of times that a queue group failed over to its next node.</summary>
    public int Failovers { get; private set; }

    /// <summary>
    /// Gets the messages to send next, or an empty list if the publication is finished. The caller must pass the outcome at each node to
    /// <see cref="Report"/>.
    /// </summary>
    public IReadOnlyList<PublicationMessage> Next()
    {
        List<GroupRecipient> duties = [];
        SortedDictionary<NodeId, NodeInstance> takers = [];
        foreach (var group in _groups)
        {
            if (!group.IsOver && group.Candidates.TryDequeue(out var taker))
            {
                Failovers += group.Result is null ? 0 : 1;
                group.Recipient = taker;
                takers[taker.Id] = taker;
                duties.Add(new GroupRecipient(group.Name, taker.Id));
            }
            else
            {
                group.IsOver = true;
                group.Recipient = null;
            }
        }

        if (_hasBegun)
        {
            return NextAlone(duties, takers);
        }

        _hasBegun = true;
        PublicationMessage[] all =
        [
            new PublicationMessage([.. plan.Own.Where(node => !takers.ContainsKey(node.Id))], GroupsOnly: false, duties, HasAlternatives: false),
            new PublicationMessage([.. takers.Values], GroupsOnly: false, duties, HasAlternatives: true),
        ];
        return [.. all.Where(static part => !part.Nodes.IsEmpty)];
    }

    /// <summary>Records the outcome of a message at one of its recipients.</summary>
    /// <param name="part">The message.</param>
    /// <param name="node">The node instance that subscribed.</param>
    /// <param name="outcome">The outcome.</param>
    /// <param name="error">The reason for a failure, or null.</param>
    /// <param name="instance">
    /// The node instance that received the message. Its generation differs from that of <paramref name="node"/> if the node has restarted and its new
    /// subscriptions are not known yet.
    /// </param>
    public void Report(PublicationMessage part, NodeInstance node, SendOutcome outcome, string? error, NodeInstance? instance = null)
    {
        var at = outcome is SendOutcome.Handled or SendOutcome.Failed ? instance ?? node : node;
        var hadNoPart = outcome is SendOutcome.Unreachable or SendOutcome.NoHandler or SendOutcome.Refused;
        var hadDuty = false;
        foreach (var group in _groups)
        {
            if (group.Recipient == node && part.Duties.Contains(new GroupRecipient(group.Name, node.Id)))
            {
                hadDuty = true;
                group.Result = new PublishedTarget(at, group.Name, outcome, error);
                group.IsOver = !hadNoPart;
            }
        }

        if (!part.GroupsOnly && plan.Own.Contains(node))
        {
            _own[node.Id] = new PublishedTarget(at, null, outcome, error);
            if (hadNoPart && hadDuty)
            {
                // A node rejects the whole message if one of its queue groups cannot take the publication. Its subscriptions without a group may still accept
                // the publication, so send it again for them.
                _again.Add(node);
            }
        }
    }

    private List<PublicationMessage> NextAlone(List<GroupRecipient> duties, SortedDictionary<NodeId, NodeInstance> takers)
    {
        List<PublicationMessage> parts = [];
        foreach (var taker in takers.Values)
        {
            parts.Add(new PublicationMessage([taker], GroupsOnly: !_again.Remove(taker), duties.FindAll(duty => duty.Node == taker.Id), HasAlternatives: true));
        }

        parts.AddRange(_again.Select(static node => new PublicationMessage([node], GroupsOnly: false, [], HasAlternatives: false)));
        _again.Clear();
        return parts;
    }

    private sealed class Group(string name, Queue<NodeInstance> candidates)
    {
        public string Name { get; } = name;

        public Queue<NodeInstance> Candidates { get; } = candidates;

        public NodeInstance? Recipient { get; set; }

        public PublishedTarget? Result { get; set; }

        public bool IsOver { get; set; }
    }
}
