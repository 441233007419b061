namespace Gossip.Topics;

/// <summary>What this node knows about a node to which it sends its subscriptions. Not thread-safe.</summary>
internal sealed class InterestRecipient(NodeInstance node, bool readsChanges)
{
    private bool _needsList;

    public NodeInstance Node => node;

    /// <summary>The position in the node's last reply. It goes back if the node has forgotten this one.</summary>
    public InterestPosition Position { get; private set; }

    /// <summary>Whether the node accepts more subscriptions than fit one page. Null until its first reply.</summary>
    public bool? ReadsPages { get; private set; }

    /// <summary>Whether the next page may hold changes instead of the list.</summary>
    public bool TakesChanges => readsChanges && !_needsList;

    /// <summary>Creates the recipient for a member.</summary>
    public static InterestRecipient Of(ClusterView view, NodeInstance member) =>
        new(member, view.Find(member.Id)?.Capabilities.ReadsInterestChanges == true);

    /// <summary>Creates the recipient for one request for subscriptions. A node that sends no position expects them all in the reply.</summary>
    public static InterestRecipient Asking(NodeInstance node, InterestPosition? position) =>
        new(node, readsChanges: position is not null) { Position = position ?? default, ReadsPages = position is not null };

    /// <summary>Records the reply to a page.</summary>
    /// <param name="sent">The page.</param>
    /// <param name="position">The position in the reply, if it has one.</param>
    /// <param name="version">The version that the node has, for a reply without a position.</param>
    /// <returns>Whether the reply says something new, so that the next page need not wait.</returns>
    public bool OnReply(InterestPage sent, InterestPosition? position, ulong version)
    {
        var before = (Position, ReadsPages);
        Position = position ?? new InterestPosition(version);
        ReadsPages = position is not null;

        // A node without pages can ignore valid changes, because its check of the limits counts the additions without subtracting the removals.
        _needsList = sent.IsChanges && Position.Version < sent.Version;
        return (Position, ReadsPages) != before;
    }

    /// <summary>Records that the node refused changes, so that it gets the list next.</summary>
    public void OnChangesRefused() => _needsList = true;
}
