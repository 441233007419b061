using System.Collections.Immutable;

namespace Gossip.Topics;

/// <summary>One of the messages that carry a publication to its subscribers.</summary>
/// <param name="Nodes">The nodes that get the message.</param>
/// <param name="GroupsOnly">Whether the message is only for queue groups, so that subscriptions without a group do not receive it.</param>
/// <param name="GroupRecipients">The node that was chosen for each queue group.</param>
/// <param name="CanFailOver">
/// Whether the message goes to nodes chosen for queue groups. A send to an unreachable node then fails early, which leaves time for a failover.
/// </param>
internal sealed record PublicationMessage(ImmutableArray<NodeInstance> Nodes, bool GroupsOnly, IReadOnlyList<GroupRecipient> GroupRecipients, bool CanFailOver);

/// <summary>
/// Tracks the delivery of a publication. If the node chosen for a queue group definitely did not handle the publication, the group's next node is
/// tried. If the node may have handled it, no other node is tried.
/// </summary>
internal sealed class PublicationProgress(PublicationPlan plan)
{
    private readonly SortedDictionary<NodeId, PublishedTarget> _ungroupedResults = [];
    private readonly List<Group> _groups = [.. plan.Groups.Select(static group => new Group(group.Group, group.Candidates))];
    private readonly List<NodeInstance> _resendUngrouped = [];
    private bool _isFirstRoundDone;

    /// <summary>The outcomes so far.</summary>
    public PublishResult Result =>
        new([.. _ungroupedResults.Values, .. _groups.Where(static group => group.Result is not null).Select(static group => group.Result!.Value)]);

    /// <summary>The number of times that a queue group failed over to its next node.</summary>
    public int Failovers { get; private set; }

    /// <summary>
    /// Gets the messages to send next, or an empty list if the publication is finished. The caller must pass the outcome at each node to
    /// <see cref="Report"/>.
    /// </summary>
    public IReadOnlyList<PublicationMessage> Next()
    {
        List<GroupRecipient> groupRecipients = [];
        SortedDictionary<NodeId, NodeInstance> chosenNodes = [];
        foreach (var group in _groups)
        {
            if (!group.IsFinished && group.Candidates.TryDequeue(out var chosen))
            {
                Failovers += group.Result is null ? 0 : 1;
                group.Recipient = chosen;
                chosenNodes[chosen.Id] = chosen;
                groupRecipients.Add(new GroupRecipient(group.Name, chosen.Id));
            }
            else
            {
                group.IsFinished = true;
                group.Recipient = null;
            }
        }

        if (_isFirstRoundDone)
        {
            return CreateRetryMessages(groupRecipients, chosenNodes);
        }

        _isFirstRoundDone = true;
        PublicationMessage[] all =
        [
            new PublicationMessage(
                [.. plan.UngroupedNodes.Where(node => !chosenNodes.ContainsKey(node.Id))], GroupsOnly: false, groupRecipients, CanFailOver: false),
            new PublicationMessage([.. chosenNodes.Values], GroupsOnly: false, groupRecipients, CanFailOver: true),
        ];
        return [.. all.Where(static message => !message.Nodes.IsEmpty)];
    }

    /// <summary>Records the outcome of a message at one of its recipients.</summary>
    /// <param name="message">The message.</param>
    /// <param name="node">The node instance that subscribed.</param>
    /// <param name="outcome">The outcome.</param>
    /// <param name="error">The reason for a failure, or null.</param>
    /// <param name="instance">
    /// The node instance that received the message. Its generation differs from that of <paramref name="node"/> if the node has restarted and its new
    /// subscriptions are not known yet.
    /// </param>
    public void Report(PublicationMessage message, NodeInstance node, SendOutcome outcome, string? error, NodeInstance? instance = null)
    {
        var target = outcome is SendOutcome.Handled or SendOutcome.Failed ? instance ?? node : node;
        var isDefinitelyUnhandled = outcome is SendOutcome.Unreachable or SendOutcome.NoHandler or SendOutcome.Refused;
        var wasGroupRecipient = false;
        foreach (var group in _groups)
        {
            if (group.Recipient == node && message.GroupRecipients.Contains(new GroupRecipient(group.Name, node.Id)))
            {
                wasGroupRecipient = true;
                group.Result = new PublishedTarget(target, group.Name, outcome, error);
                group.IsFinished = !isDefinitelyUnhandled;
            }
        }

        if (!message.GroupsOnly && plan.UngroupedNodes.Contains(node))
        {
            _ungroupedResults[node.Id] = new PublishedTarget(target, null, outcome, error);
            if (isDefinitelyUnhandled && wasGroupRecipient)
            {
                // A node rejects the whole message if one of its queue groups cannot take the publication. Its subscriptions without a group may still accept
                // the publication, so send it again for them.
                _resendUngrouped.Add(node);
            }
        }
    }

    /// <summary>Records a timeout for all recipients of messages that were not sent. Without it, the result would say that there are no subscribers.</summary>
    public void ReportUnsent(IReadOnlyList<PublicationMessage> messages, string error)
    {
        foreach (var message in messages)
        {
            foreach (var node in message.Nodes)
            {
                Report(message, node, SendOutcome.TimedOut, error);
            }
        }
    }

    private List<PublicationMessage> CreateRetryMessages(List<GroupRecipient> groupRecipients, SortedDictionary<NodeId, NodeInstance> chosenNodes)
    {
        List<PublicationMessage> messages = [];
        foreach (var chosen in chosenNodes.Values)
        {
            messages.Add(
                new PublicationMessage(
                    [chosen],
                    GroupsOnly: !_resendUngrouped.Remove(chosen),
                    groupRecipients.FindAll(recipient => recipient.Node == chosen.Id),
                    CanFailOver: true));
        }

        messages.AddRange(_resendUngrouped.Select(static node => new PublicationMessage([node], GroupsOnly: false, [], CanFailOver: false)));
        _resendUngrouped.Clear();
        return messages;
    }

    private sealed class Group(string name, Queue<NodeInstance> candidates)
    {
        public string Name { get; } = name;

        public Queue<NodeInstance> Candidates { get; } = candidates;

        public NodeInstance? Recipient { get; set; }

        public PublishedTarget? Result { get; set; }

        public bool IsFinished { get; set; }
    }
}
