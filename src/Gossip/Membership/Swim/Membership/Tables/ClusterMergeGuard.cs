using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>
/// Keeps two clusters with different agreed tables from merging. They can have the same name and key, and a node of one can get the address of a dead member
/// of the other. A packet from outside the view is therefore accepted only if its <see cref="TableIdTag"/> is compatible with this node's.
/// </summary>
internal sealed class ClusterMergeGuard(EngineContext context)
{
    private TableIdTag? _borrowed;
    private NodeInstance _lender;
    private Instant _mergesUntil = Instant.LongAgo;
    private ConflictingTable _reportedRival;

    /// <summary>Null while the node knows no table.</summary>
    public LocalTableInfo? Own { get; private set; }

    /// <summary>The node's own mark, or else that of a member, for as long as that member is present.</summary>
    public TableIdTag? Mark => Own?.Mark ?? (IsLenderPresent ? _borrowed : null);

    /// <summary>
    /// Whether a join through a seed may enter a cluster with another table. A node without a majority needs that to learn that the cluster has a newer table.
    /// </summary>
    public bool MayMerge => Own is { HasMajority: false } || Now < _mergesUntil;

    private bool IsLenderPresent => _borrowed is not null && context.Table.FindInstance(_lender) is { IsPresent: true };

    private TableAges Ages => context.Options.TableAges;

    private Instant Now => context.Now.Time;

    public void SetOwn(LocalTableInfo? table)
    {
        Own = table;
        _reportedRival = default;
        if (table is { IsInMemory: true })
        {
            Ages.OnExisted(table.Mark, Now);
        }
    }

    /// <summary>Whether one of this node's table and another would give way by itself, so that their clusters can merge.</summary>
    public bool CanContest(TableIdTag other) => Own is { IsInMemory: true } && other.Age > 0;

    /// <summary>Lets the next joins enter a cluster with another table, because the application asks for them.</summary>
    public void AllowMerge() => _mergesUntil = Now + context.Timing.JoinTimeout;

    public bool IsForeign(TableIdTag mark) => Mark?.IsForeignTo(mark) == true;

    /// <summary>Handles the mark of an accepted packet.</summary>
    public void OnMark(TableIdTag mark, NodeInstance sender)
    {
        Borrow(mark, sender);
        if (mark.Age > 0)
        {
            Ages.OnExisted(mark, Now - (TableIdTag.AgeUnit * (mark.Age - 1)));
        }
        else if (!mark.IsBorrowed)
        {
            Ages.OnExisted(mark, Now - TableAges.Untold);
        }

        if (CanContest(mark) && IsForeign(mark))
        {
            ReportRival(new ConflictingTable(mark.Table, Ages.IsOlder(mark, Own!.Mark, Now)));
        }
    }

    public void WriteMark(ref WireWriter writer)
    {
        if (Mark is not { } mark || writer.Remaining < TableIdTag.MaxSize)
        {
            return;
        }

        // An age that is too low does no harm, because a receiver keeps the highest one.
        var limit = writer.Remaining >= TableIdTag.MaxSizeWithAge ? int.MaxValue : TableIdTag.MaxShortAge;
        var age = Own is { IsInMemory: true } ? (int)Math.Min((Ages.GetAge(mark, Now).Ticks / TableIdTag.AgeUnit.Ticks) + 1, limit) : 0;
        TableIdTag.Write(ref writer, (int)MessageKind.TableIdTag, mark with { Age = age });
    }

    /// <summary>Adopts the mark of a member while this node has no table, so that this node cannot link two clusters with different tables.</summary>
    private void Borrow(TableIdTag mark, NodeInstance sender)
    {
        var mayBorrow = Own is null && !mark.IsBorrowed && !context.Options.IsClient;
        if (mayBorrow && context.Table.TryFind(sender.Id, out var member) && member.IsPresent)
        {
            _borrowed = mark with { IsBorrowed = true };
            _lender = sender;
        }
    }

    private void ReportRival(ConflictingTable rival)
    {
        if (rival != _reportedRival)
        {
            _reportedRival = rival;
            context.Outbox.Events.Add(new EngineEvent(EngineEventKind.RivalJoined) { Rival = rival });
        }
    }
}

/// <summary>What the membership protocol needs to know of its node's table.</summary>
/// <param name="Mark">The table.</param>
/// <param name="HasMajority">Whether a majority of its voters serves.</param>
/// <param name="Founders">The addresses at which a node could start without finding a member, and create a second table.</param>
/// <param name="IsInMemory">Whether the table spans machines without data directories, so that restarted nodes may have forgotten it.</param>
internal sealed record LocalTableInfo(TableIdTag Mark, bool HasMajority, IReadOnlyList<NodeEndpoint> Founders, bool IsInMemory = false);
