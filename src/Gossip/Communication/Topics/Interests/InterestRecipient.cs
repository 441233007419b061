namespace Gossip.Topics;

/// <summary>What this node knows about a node to which it sends its subscriptions. Not thread-safe.</summary>
internal sealed class InterestRecipient(NodeInstance node, InterestPosition start = default)
{
    private bool _needsList;

    public NodeInstance Node => node;

    /// <summary>The position in the node's last reply. It goes back if the node has forgotten this one.</summary>
    public InterestPosition Position { get; private set; } = start;

    /// <summary>Whether the next page may hold changes instead of the list.</summary>
    public bool TakesChanges => !_needsList;

    /// <summary>Records the reply to a page.</summary>
    /// <param name="sent">The page.</param>
    /// <param name="position">The position in the reply.</param>
    /// <returns>Whether the reply says something new, so that the next page need not wait.</returns>
    public bool OnReply(InterestPage sent, InterestPosition position)
    {
        var before = Position;
        Position = position;
        _needsList = sent.IsChanges && Position.Version < sent.Version;
        return Position != before;
    }

    /// <summary>Records that the node refused changes, so that it gets the list next.</summary>
    public void OnChangesRefused() => _needsList = true;
}
