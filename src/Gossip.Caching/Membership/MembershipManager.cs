using Microsoft.Extensions.Logging;

namespace Gossip.Caching;

/// <summary>Runs <see cref="CacheMembership"/>: feeds it events, applies its table to the entries, and sends its statuses. Thread-safe.</summary>
internal sealed class MembershipManager(
    GossipNode node, EntryTable entries, GossipCacheOptions options, string application, ILogger logger, TimeProvider time)
{
    /// <summary>Statuses use the same connections as the calls, so a node whose calls hang also misses heartbeats.</summary>
    private static readonly SendOptions StatusOptions = new() { Timeout = CacheTiming.Lease, WhenFull = QueueFullMode.Fail };

    private readonly Lock _gate = new();
    private readonly long _zero = time.GetTimestamp() - (time.TimestampFrequency * TimeSpan.SecondsPerMinute);
    private volatile Snapshot _snapshot = new(null, default, Term: 0, Disconnections: 0);
    private volatile TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private CacheMembership? _membership;
    private bool _hasReportedSeeds;

    /// <summary>What calls may do at present. Unlike <see cref="MembershipState"/>, it changes with the clock alone.</summary>
    private enum ServingState
    {
        /// <summary>The node has not found a cache.</summary>
        NoTable,

        /// <summary>The node keeps no entries, and calls their owners.</summary>
        NonMember,

        /// <summary>The node is a member without a lease, so its entries may be outdated.</summary>
        Unleased,

        /// <summary>The node is a member, and may serve its entries.</summary>
        Leased,
    }

    /// <summary>Sends requests to the members of the latest table. Null without a table.</summary>
    public CacheLink? Link => _snapshot.Link;

    /// <summary>The <see cref="Link"/> while this node has a lease.</summary>
    public CacheLink? Leased
    {
        get
        {
            var snapshot = _snapshot;
            return StateOf(snapshot) == ServingState.Leased ? snapshot.Link : null;
        }
    }

    /// <summary>The <see cref="Link"/> while this node may make calls: with a lease, or as a non-member.</summary>
    public CacheLink? Usable
    {
        get
        {
            var snapshot = _snapshot;
            return StateOf(snapshot) is ServingState.Leased or ServingState.NonMember ? snapshot.Link : null;
        }
    }

    /// <summary>A number that rises whenever this node joins or leaves a table. It is 0 without a lease.</summary>
    public long Term
    {
        get
        {
            var snapshot = _snapshot;
            return StateOf(snapshot) == ServingState.Leased ? snapshot.Term : 0;
        }
    }

    /// <inheritdoc cref="CacheMembership.Disconnections"/>
    public long Disconnections => _snapshot.Disconnections;

    public bool HasEnded => node.State is GossipNodeState.Left or GossipNodeState.Stopped;

    /// <summary>The time for which this node has been unable to use the cache, up to a minute.</summary>
    public TimeSpan Outage => CacheTiming.Heartbeat * Read(static membership => membership.OutageHeartbeats);

    /// <summary>Completes at the next change of the table.</summary>
    public Task Changed => _changed.Task;

    private TimeSpan Now => time.GetElapsedTime(_zero);

    /// <summary>Begins to take part, or does so again after the node has rejoined its cluster.</summary>
    public void Join(ClusterMember self)
    {
        lock (_gate)
        {
            if (_membership?.Self != self.Instance)
            {
                var machine = CacheKeyPrefixes.Hash(self.Endpoint.HasSocket ? $"{self.Address.Address}" : $"{self.Id}") | 1;
                _membership =
                    new CacheMembership(self.Instance, CacheKeyPrefixes.Hash(application), options.Copies, options.AllowStaleValues) { Machine = machine };
            }
        }
    }

    public void OnStatus(ReadOnlySpan<byte> bytes, NodeInstance from)
    {
        if (!NodeStatus.TryRead(bytes, out var status))
        {
            throw CacheWire.Malformed();
        }

        Update(membership => membership.OnStatus(from, status));
    }

    /// <summary>Returns the default before the node has started.</summary>
    public T? Read<T>(Func<CacheMembership, T> read)
    {
        lock (_gate)
        {
            return _membership is null ? default : read(_membership);
        }
    }

    public void Update(Action<CacheMembership> change)
    {
        List<(NodeInstance To, NodeStatus Status)> statuses;
        lock (_gate)
        {
            if (_membership is not { } membership)
            {
                return;
            }

            membership.Begin(Now);
            change(membership);
            statuses = membership.End();
            Apply(membership);
            ReportSilentSeeds(membership);
        }

        foreach (var (to, status) in statuses)
        {
            _ = SendAsync(to.Id, status);
        }
    }

    private ServingState StateOf(Snapshot snapshot) => snapshot.Link switch
    {
        null => ServingState.NoTable,
        { Own: null } => ServingState.NonMember,
        _ when Now >= snapshot.LeaseEnd => ServingState.Unleased,
        _ when node.State != GossipNodeState.Running => ServingState.Unleased, // the others do not wait for the lease of a node that says it leaves
        _ => ServingState.Leased,
    };

    private void Apply(CacheMembership membership)
    {
        var before = _snapshot.Link;
        var isSameTable = membership.Table?.Id == before?.Table.Id;
        var isSameMember = membership.Own == before?.Own;
        if (isSameTable && isSameMember)
        {
            _snapshot = _snapshot with { LeaseEnd = membership.LeaseEnd, Disconnections = membership.Disconnections };
            return;
        }

        var hasLeft = before?.Own is not null && !isSameMember;
        var hasYielded = hasLeft && membership.LastLeaveReason == LeaveReason.Merged;
        var dropped = entries.Install(membership.Table, membership.Own, hasYielded);

        var link = membership.Table is null ? null : new CacheLink(membership.Table, membership.Own, node.Messages, options.Timeout, time);
        var term = isSameMember ? _snapshot.Term : _snapshot.Term + 1;
        _snapshot = new Snapshot(link, membership.LeaseEnd, term, membership.Disconnections);

        before?.Supersede();
        var changed = Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously));
        changed.SetResult();
        logger.Changed(before, link, membership.LastLeaveReason, dropped);
    }

    private void ReportSilentSeeds(CacheMembership membership)
    {
        if (!_hasReportedSeeds && CacheHealth.DescribeSilentSeeds(membership) is { } problem)
        {
            _hasReportedSeeds = true;
            logger.SeedsSilent(problem);
        }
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
    private sealed record Snapshot(CacheLink? Link, TimeSpan LeaseEnd, long Term, long Disconnections);
}
