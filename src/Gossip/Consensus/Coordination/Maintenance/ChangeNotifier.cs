using Gossip.Primitives;

namespace Gossip.Coordination;

/// <summary>Queues the coordinator's notifications: for nodes whose waiting lock requests were granted, and for nodes that watch. Pure.</summary>
/// <remarks>Notifications only save time. A node that misses one learns the same from the reply to its next lease renewal.</remarks>
internal sealed class ChangeNotifier
{
    /// <summary>The largest number of grants that a new coordinator announces again.</summary>
    private const int MaxResentGrants = 1000;

    /// <summary>The minimum interval between two notifications to a watching node. Without it, a busy store would send one for every round.</summary>
    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(10);

    /// <summary>The latest state that this coordinator has committed. Null before its first round.</summary>
    private CoordinationState? _chosen;

    /// <summary>The state before the changes that the watching nodes have yet to be notified of. Null if there are no such changes.</summary>
    private CoordinationState? _pendingSince;
    private Instant _watchersNotifiedAt;

    /// <summary>The prefixes and locks that each node watches.</summary>
    public WatchFilter Filter { get; } = new();

    /// <summary>The notifications to send. After each call to the Paxos engine, the host sends them and clears the list.</summary>
    public List<(NodeInstance To, CoordinationEvent Event)> Events { get; } = [];

    public Instant NextDeadline => _pendingSince is null ? Instant.Never : _watchersNotifiedAt + MinInterval;

    public void Reset()
    {
        _chosen = null;
        _pendingSince = null;
    }

    public void OnChosen(Instant now, CoordinationState state)
    {
        var previous = _chosen;
        _chosen = state;
        if (previous is null)
        {
            NotifyAll(state); // a new coordinator does not know which notifications the previous one sent
            return;
        }

        var hasSameContent = ReferenceEquals(previous.Locks, state.Locks) && ReferenceEquals(previous.Store, state.Store);
        if (previous.Version == state.Version || hasSameContent)
        {
            return; // at most the clock has advanced
        }

        // A request that did not wait learns of its grant from its own result.
        NotifyHolders(state, state.Locks.GrantsSince(previous.Version).Where(static grant => grant.HasWaited));
        if (state.Locks.Watching.IsEmpty)
        {
            _pendingSince = null;
            return;
        }

        _pendingSince ??= previous;
        NotifyWatchersIfDue(now);
    }

    public void NotifyWatchersIfDue(Instant now)
    {
        if (_pendingSince is not { } before || _chosen is not { } state || now - _watchersNotifiedAt < MinInterval)
        {
            return;
        }

        var watchers = state.Locks.Watching.Select(lease => state.Locks.Leases[lease].Owner);
        var affected = Filter.Select(now, watchers, before, state);
        _pendingSince = null;
        _watchersNotifiedAt = now;
        Events.AddRange(affected.Select(node => (node, CoordinationEvent.ForVersion(state.Version))));
    }

    private void NotifyAll(CoordinationState state)
    {
        Events.AddRange(state.Locks.Leases.Values.Select(lease => (lease.Owner, CoordinationEvent.ForVersion(state.Version))));
        NotifyHolders(state, state.Locks.GrantsSince(0).Take(MaxResentGrants));
    }

    private void NotifyHolders(CoordinationState state, IEnumerable<LockGrant> grants)
    {
        foreach (var grant in grants)
        {
            var holder = state.Locks.Leases[grant.Lease].Owner;
            Events.Add((holder, new CoordinationEvent(grant.Lease, grant.Request, grant.Token, state.Version)));
        }
    }
}
