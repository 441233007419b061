using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Engine;

/// <summary>
/// Keeps the members of two tables apart. They can have the same cluster name and key, and a node of one can get the address of a dead member of the other.
/// So a packet from outside the view counts only if its <see cref="TableMark"/> fits this node's.
/// </summary>
internal sealed class TableGuard(EngineContext context)
{
    private TableMark? _borrowed;
    private NodeInstance _lender;
    private long _mergesUntil = long.MinValue;

    /// <summary>Null while the node knows no table.</summary>
    public OwnTable? Own { get; set; }

    /// <summary>The node's own mark, or else that of a member, for as long as that member is present.</summary>
    public TableMark? Mark => Own?.Mark
        ?? (_borrowed is not null && context.Table.TryFind(_lender.Id, out var lender) && lender.IsPresent && lender.Instance == _lender ? _borrowed : null);

    /// <summary>
    /// Whether a join through a seed may cross to another table. A node without a majority must do so, to learn that the cluster has gone on without it.
    /// </summary>
    public bool MayMerge => Own is { HasMajority: false } || context.Now.Ticks < _mergesUntil;

    /// <summary>Lets the next joins cross to another table, because the application asks for them.</summary>
    public void AllowMerge() => _mergesUntil = context.Now.Ticks + context.Timing.JoinTimeout.Ticks;

    public bool IsForeign(TableMark mark) => Mark?.IsForeignTo(mark) == true;

    /// <summary>Handles the mark of a packet that this node has accepted.</summary>
    public void Borrow(TableMark mark, NodeInstance sender)
    {
        if (Own is null && !mark.IsBorrowed && !context.Options.IsClient && context.Table.TryFind(sender.Id, out var member) && member.IsPresent)
        {
            (_borrowed, _lender) = (mark with { IsBorrowed = true }, sender);
        }
    }

    public void WriteMark(ref WireWriter writer)
    {
        if (Mark is { } mark && writer.Remaining >= TableMark.MaxSize)
        {
            TableMark.Write(ref writer, (int)MessageKind.TableMark, mark);
        }
    }
}

/// <summary>What the membership protocol needs to know of its node's table.</summary>
/// <param name="Mark">The table.</param>
/// <param name="HasMajority">Whether a majority of its voters serves.</param>
/// <param name="Founders">The addresses at which a node could start without finding a member, and create a second table.</param>
internal sealed record OwnTable(TableMark Mark, bool HasMajority, IReadOnlyList<NodeEndpoint> Founders);
