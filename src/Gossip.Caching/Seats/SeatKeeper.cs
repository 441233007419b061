using Microsoft.Extensions.Logging;

namespace Gossip.Caching;

/// <summary>Runs the <see cref="Roster"/>: gives it the time and the statuses, applies its table to the entries, and sends what it says. Thread-safe.</summary>
internal sealed class SeatKeeper(GossipNode node, EntryTable entries, GossipCacheOptions options, string application, ILogger logger, TimeProvider time)
{
    /// <summary>The statuses take the path of the calls, so a node whose calls hang is found.</summary>
    private static readonly SendOptions StatusOptions = new() { Timeout = CacheTiming.Lease, WhenFull = QueueFullMode.Fail };

    private readonly Lock _gate = new();
    private readonly long _zero = time.GetTimestamp() - (time.TimestampFrequency * TimeSpan.SecondsPerMinute);
    private volatile Standing _standing = new(null, default, Term: 0, Lapses: 0);
    private volatile TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Roster? _roster;

    private enum SeatState
    {
        /// <summary>The node has not found a cache.</summary>
        NoTable,

        /// <summary>The node has no seat. It keeps no entries, and calls their owners.</summary>
        Guest,

        /// <summary>The node has a seat but no lease, so its entries may be outdated.</summary>
        Unleased,

        /// <summary>The node has a seat, and may serve its entries.</summary>
        Leased,
    }

    /// <summary>The way to the seats of the latest table, or null if there is none.</summary>
    public CacheLink? Link => _standing.Link;

    /// <summary>The <see cref="Link"/> while this node has a lease.</summary>
    public CacheLink? Leased
    {
        get
        {
            var standing = _standing;
            return StateOf(standing) == SeatState.Leased ? standing.Link : null;
        }
    }

    /// <summary>The <see cref="Link"/> while this node may make calls: with a lease, or as a guest.</summary>
    public CacheLink? Usable
    {
        get
        {
            var standing = _standing;
            return StateOf(standing) is SeatState.Leased or SeatState.Guest ? standing.Link : null;
        }
    }

    /// <summary>Counts this node's seats. It is 0 without a lease.</summary>
    public long Term
    {
        get
        {
            var standing = _standing;
            return StateOf(standing) == SeatState.Leased ? standing.Term : 0;
        }
    }

    /// <inheritdoc cref="Roster.Lapses"/>
    public long Lapses => _standing.Lapses;

    public bool HasEnded => node.State is GossipNodeState.Left or GossipNodeState.Stopped;

    /// <summary>Completes at the next change of the table.</summary>
    public Task Changed => _changed.Task;

    private TimeSpan Now => time.GetElapsedTime(_zero);

    /// <summary>Begins to take part, or does so anew after the node has rejoined its cluster.</summary>
    public void Join(NodeInstance self)
    {
        lock (_gate)
        {
            if (_roster?.Self != self)
            {
                _roster = new Roster(self, KeySpace.Hash(application), options.Copies);
            }
        }
    }

    public void OnStatus(ReadOnlySpan<byte> bytes, NodeInstance from)
    {
        if (!NodeStatus.TryRead(bytes, out var status))
        {
            throw CacheWire.Malformed();
        }

        Change(roster => roster.OnStatus(from, status));
    }

    /// <summary>Returns the default before the node has started.</summary>
    public T? Ask<T>(Func<Roster, T> question)
    {
        lock (_gate)
        {
            return _roster is null ? default : question(_roster);
        }
    }

    public void Change(Action<Roster> change)
    {
        List<(NodeInstance To, NodeStatus Status)> statuses;
        lock (_gate)
        {
            if (_roster is not { } roster)
            {
                return;
            }

            roster.Begin(Now);
            change(roster);
            statuses = roster.End();
            Apply(roster);
        }

        foreach (var (to, status) in statuses)
        {
            _ = SendAsync(to.Id, status);
        }
    }

    private SeatState StateOf(Standing standing) => standing.Link switch
    {
        null => SeatState.NoTable,
        { Own: null } => SeatState.Guest,
        _ when Now >= standing.LeaseEnd => SeatState.Unleased,
        _ when node.State != GossipNodeState.Running => SeatState.Unleased, // the others do not wait for the lease of a node that says it leaves
        _ => SeatState.Leased,
    };

    private void Apply(Roster roster)
    {
        var before = _standing.Link;
        var isSameTable = roster.Table?.Id == before?.Table.Id;
        var isSameSeat = roster.Seat == before?.Own;
        if (isSameTable && isSameSeat)
        {
            _standing = _standing with { LeaseEnd = roster.LeaseEnd, Lapses = roster.Lapses };
            return;
        }

        var hasLostSeat = before?.Own is not null && !isSameSeat;
        var hasYielded = hasLostSeat && roster.LastSeatEnd == SeatEnd.Merged;
        var dropped = entries.Enter(roster.Table, roster.Seat, hasYielded);

        var link = roster.Table is null ? null : new CacheLink(roster.Table, roster.Seat, node.Messages, options.Timeout, time);
        var term = isSameSeat ? _standing.Term : _standing.Term + 1;
        _standing = new Standing(link, roster.LeaseEnd, term, roster.Lapses);

        before?.Supersede();
        var changed = Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously));
        changed.SetResult();
        logger.Changed(before, link, roster.LastSeatEnd, dropped);
    }

    private async Task SendAsync(NodeId to, NodeStatus status)
    {
        try
        {
            await node.Messages.SendAsync(Target.Node(to), CacheWire.StatusType, CacheWire.Encode(status), StatusOptions, CancellationToken.None)
                .ConfigureAwait(false);
        }
        catch (Exception e) // the application's middleware may throw anything
        {
            logger.StatusNotSent(to, e);
        }
    }

    /// <summary>What calls read without the lock. It is replaced as a whole, so a lease is never seen with another table.</summary>
    private sealed record Standing(CacheLink? Link, TimeSpan LeaseEnd, long Term, long Lapses);
}
