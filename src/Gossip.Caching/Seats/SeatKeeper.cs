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

    /// <summary>The way to the seats of the latest table, or null if there is none.</summary>
    public CacheLink? Link => _standing.Link;

    /// <summary>The <see cref="Link"/> while this node has a lease.</summary>
    public CacheLink? Leased => _standing is var standing && IsLeased(standing) ? standing.Link : null;

    /// <summary>The <see cref="Link"/> while this node may make calls: with a lease, or as a guest.</summary>
    public CacheLink? Usable => _standing is var standing && (standing.Link?.Own is null || IsLeased(standing)) ? standing.Link : null;

    /// <summary>Counts this node's seats. It is 0 without a lease.</summary>
    public long Term => _standing is var standing && IsLeased(standing) ? standing.Term : 0;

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
            _roster = _roster?.Self == self ? _roster : new Roster(self, KeySpace.Hash(application), options.Copies);
        }
    }

    public void OnStatus(ReadOnlySpan<byte> bytes, NodeInstance from)
    {
        var status = NodeStatus.TryRead(bytes, out var read) ? read : throw CacheWire.Malformed();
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

        statuses.ForEach(sent => _ = SendAsync(sent.To.Id, sent.Status));
    }

    /// <summary>The others do not wait for the lease of a node that says it leaves, so that ends before it says so.</summary>
    private bool IsLeased(Standing standing) => Now < standing.LeaseEnd && node.State == GossipNodeState.Running;

    private void Apply(Roster roster)
    {
        var (before, table, seat) = (_standing.Link, roster.Table, roster.Seat);
        if (table?.Id == before?.Table.Id && seat == before?.Own)
        {
            _standing = _standing with { LeaseEnd = roster.LeaseEnd, Lapses = roster.Lapses };
            return;
        }

        var dropped = entries.Enter(table, seat, hasYielded: before?.Own is { } lost && lost != seat && roster.LastSeatEnd == SeatEnd.Merged);
        var link = table is null ? null : new CacheLink(table, seat, node.Messages, options.Timeout, time);
        _standing = new(link, roster.LeaseEnd, _standing.Term + (seat == before?.Own ? 0 : 1), roster.Lapses);
        before?.Supersede();
        Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();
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

    private sealed record Standing(CacheLink? Link, TimeSpan LeaseEnd, long Term, long Lapses);
}
