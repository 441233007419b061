using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Engine;

/// <summary>
/// Keeps two clusters with different agreed tables from merging. They can have the same name and key, and a node of one can get the address of a dead member
/// of the other. A packet from outside the view is therefore accepted only if its <see cref="TableMark"/> is compatible with this node's.
/// </summary>
internal sealed class TableGuard(EngineContext context)
{
    private TableMark? _borrowed;
    private NodeInstance _lender;
    private Instant _mergesUntil = Instant.LongAgo;

    /// <summary>Null while the node knows no table.</summary>
    public OwnTable? Own { get; set; }

    /// <summary>The node's own mark, or else that of a member, for as long as that member is present.</summary>
    public TableMark? Mark => Own?.Mark ?? (IsLenderPresent ? _borrowed : null);

    /// <summary>
    /// Whether a join through a seed may enter a cluster with another table. A node without a majority needs that to learn that the cluster has a newer table.
    /// </summary>
    public bool MayMerge => Own is { HasMajority: false } || context.Now.Time < _mergesUntil;

    private bool IsLenderPresent => _borrowed is not null && context.Table.FindInstance(_lender) is { IsPresent: true };

    /// <summary>Lets the next joins enter a cluster with another table, because the application asks for them.</summary>
    public void AllowMerge() => _mergesUntil = context.Now.Time + context.Timing.JoinTimeout;

    public bool IsForeign(TableMark mark) => Mark?.IsForeignTo(mark) == true;

    /// <summary>Adopts the mark of a member while this node has no table, so that this node cannot link two clusters with different tables.</summary>
    public void Borrow(TableMark mark, NodeInstance sender)
    {
        var mayBorrow = Own is null && !mark.IsBorrowed && !context.Options.IsClient;
        if (mayBorrow && context.Table.TryFind(sender.Id, out var member) && member.IsPresent)
        {
            _borrowed = mark with { IsBorrowed = true };
            _lender = sender;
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
