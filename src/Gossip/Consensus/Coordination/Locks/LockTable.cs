using System.Collections.Immutable;
using System.Text;

namespace Gossip.Coordination;

/// <summary>The leases of all nodes and the locks that they hold or wait for. Immutable.</summary>
internal sealed record LockTable
{
    public static LockTable Empty { get; } = new();

    /// <summary>The leases by number.</summary>
    public ImmutableSortedDictionary<long, NodeLease> Leases { get; init; } = ImmutableSortedDictionary<long, NodeLease>.Empty;

    /// <summary>The locks by name.</summary>
    public ImmutableSortedDictionary<string, LockState> Locks { get; init; } = ImmutableSortedDictionary.Create<string, LockState>(StringComparer.Ordinal);

    /// <summary>The keys of <see cref="Locks"/>, because that dictionary cannot find the start of a prefix. Not stored.</summary>
    public ImmutableSortedSet<string> Names { get; init; } = SortedNames.Empty;

    /// <summary>The numbers of the leases whose nodes receive change notifications. Computed from <see cref="Leases"/>, so it is not stored.</summary>
    public ImmutableSortedSet<long> Watching { get; init; } = [];

    /// <summary>All locks that are held. Computed from <see cref="Locks"/>, so it is not stored.</summary>
    public ImmutableSortedSet<LockGrant> Grants { get; init; } = [];

    public HolderChanges Changed { get; init; } = HolderChanges.Unknown;

    /// <summary>The size in bytes, as <see cref="CoordinationLimits.MaxBytes"/> counts it.</summary>
    public int Bytes { get; init; }

    /// <summary>
    /// Whether granting locks is paused. The pause begins when the state is recovered after a majority of the voters was lost. It is needed because leases from
    /// before the loss may still be valid.
    /// </summary>
    public bool IsPaused { get; init; }

    /// <summary>Whether any request is waiting for a lock.</summary>
    public bool HasWaiting => Leases.Values.Sum(static lease => lease.Requests.Count) > Grants.Count;

    /// <summary>Whether there is a held lock with this fencing token, or a lease with this number.</summary>
    public bool IsInUse(long number) => Leases.ContainsKey(number) || Grants.Contains(new LockGrant(number));

    /// <summary>The locks that were granted after a version, the latest first.</summary>
    public IEnumerable<LockGrant> GrantsSince(long version)
    {
        for (var i = Grants.Count - 1; i >= 0 && Grants[i].Token > version; i--)
        {
            yield return Grants[i];
        }
    }

    public static int SizeOf(NodeLease lease) => (2 * CoordinationLimits.Overhead) + Encoding.UTF8.GetByteCount(lease.Address) + lease.Unknown.Length;

    public static int SizeOf(string name, LockState state) => CoordinationLimits.Overhead + Encoding.UTF8.GetByteCount(name) + state.Unknown.Length;

    public static int SizeOf(LockRequest request) => CoordinationLimits.Overhead + request.Unknown.Length;

    public LockTable AddLease(NodeLease lease, long number) =>
        (this with { Leases = Leases.Add(number, lease), Changed = Changed.BeginAt(number), Bytes = Bytes + SizeOf(lease) }).Watch(number, lease.Watches);

    /// <summary>Records whether the node that owns a lease receives change notifications.</summary>
    public LockTable Watch(long lease, bool watches) => this with
    {
        Leases = Leases.SetItem(lease, Leases[lease] with { Watches = watches }),
        Watching = watches ? Watching.Add(lease) : Watching.Remove(lease),
    };

    /// <summary>Adds a request to a lock's queue, and grants it immediately if possible.</summary>
    public LockTable Add(string name, LockSharing terms, LockRequest request, ref long version)
    {
        version++;
        var position = version;
        var existing = Locks.GetValueOrDefault(name);
        var state = existing ?? new LockState(terms.Permits);
        var lease = Leases[request.Lease];
        var table = this with
        {
            Leases = Leases.SetItem(request.Lease, lease with { Requests = lease.Requests.Add(request.Number, (name, position)) }),
            Locks = Locks.SetItem(name, state with { Waiting = state.Waiting.Add(position, request) }),
            Names = existing is null ? Names.Add(name) : Names,
            Bytes = Bytes + SizeOf(request) + (existing is null ? SizeOf(name, state) : 0),
        };
        return table.GrantInOrder(name, ref version);
    }

    /// <summary>Removes a request, and grants its lock to the next waiting requests.</summary>
    /// <param name="lease">The lease of the node.</param>
    /// <param name="request">The number of the request.</param>
    /// <param name="next">The node that gets the lock ahead of the queue; the default value keeps the queue order.</param>
    /// <param name="version">The version of the state; each grant raises it.</param>
    /// <param name="ended">Receives the token of the lock, if the request held it.</param>
    public LockTable Remove(long lease, long request, NodeId next, ref long version, ICollection<long> ended)
    {
        if (!Leases.TryGetValue(lease, out var nodeLease) || !nodeLease.Requests.TryGetValue(request, out var claim))
        {
            return this;
        }

        // Skip a version, so that the next grant's token exceeds its queue position by more than 1. Grant uses that gap to set HasWaited.
        version++;
        var state = Locks[claim.Lock];
        var isHeld = state.Holders.TryGetValue(claim.Key, out var held);
        var removed = isHeld ? held! : state.Waiting[claim.Key];
        state = state with { Holders = state.Holders.Remove(claim.Key), Waiting = state.Waiting.Remove(claim.Key) };
        if (isHeld)
        {
            ended.Add(claim.Key);
        }

        var table = this with
        {
            Leases = Leases.SetItem(lease, nodeLease with { Requests = nodeLease.Requests.Remove(request) }),
            Locks = state.IsEmpty ? Locks.Remove(claim.Lock) : Locks.SetItem(claim.Lock, state),
            Names = state.IsEmpty ? Names.Remove(claim.Lock) : Names,
            Grants = isHeld ? Grants.Remove(new LockGrant(claim.Key)) : Grants,
            Changed = isHeld ? Changed.Add(version, claim.Lock) : Changed,
            Bytes = Bytes - SizeOf(removed) - (state.IsEmpty ? SizeOf(claim.Lock, state) : 0),
        };
        if (state.IsEmpty)
        {
            return table;
        }

        if (!next.IsNone && !IsPaused)
        {
            table = table.GrantAheadOfQueue(claim.Lock, next, ref version);
        }

        return table.GrantInOrder(claim.Lock, ref version);
    }

    /// <summary>Ends a lease. Its locks pass to the next waiting requests.</summary>
    public LockTable EndLease(long lease, ref long version, ICollection<long> ended)
    {
        if (!Leases.TryGetValue(lease, out var nodeLease))
        {
            return this;
        }

        // Waiting requests are removed first. Otherwise the node could be granted a lock that it is about to lose.
        var table = this;
        foreach (var (request, claim) in nodeLease.Requests.OrderBy(request => Locks[request.Value.Lock].Holders.ContainsKey(request.Value.Key)))
        {
            table = table.Remove(lease, request, default, ref version, ended);
        }

        ended.Add(lease);
        return table with { Leases = table.Leases.Remove(lease), Watching = table.Watching.Remove(lease), Bytes = table.Bytes - SizeOf(nodeLease) };
    }

    /// <summary>Ends the pause (see <see cref="IsPaused"/>), and grants locks to the waiting requests.</summary>
    public LockTable Resume(ref long version)
    {
        var table = this with { IsPaused = false };
        version++;
        foreach (var name in Locks.Keys)
        {
            table = table.GrantInOrder(name, ref version);
        }

        return table;
    }

    /// <summary>Grants a lock to the waiting requests in queue order, and stops at the first one that cannot hold it yet.</summary>
    private LockTable GrantInOrder(string name, ref long version)
    {
        var table = this;
        while (!table.IsPaused && table.Locks[name] is { Waiting.IsEmpty: false } state)
        {
            var (position, request) = state.Waiting.First();
            if (!state.CanGrant(request.IsShared))
            {
                break;
            }

            version++;
            table = table.Grant(name, position, token: version);
        }

        return table;
    }

    /// <summary>Grants a lock to the given node ahead of the queue, if the node is waiting for it and can hold it now.</summary>
    private LockTable GrantAheadOfQueue(string name, NodeId node, ref long version)
    {
        var state = Locks[name];
        foreach (var (position, request) in state.Waiting)
        {
            if (Leases[request.Lease].Owner.Id != node)
            {
                continue;
            }

            if (!state.CanGrant(request.IsShared))
            {
                return this;
            }

            version++;
            return Grant(name, position, token: version);
        }

        return this;
    }

    private LockTable Grant(string name, long position, long token)
    {
        var state = Locks[name];
        var request = state.Waiting[position];
        var lease = Leases[request.Lease];
        return this with
        {
            Leases = Leases.SetItem(request.Lease, lease with { Requests = lease.Requests.SetItem(request.Number, (name, token)) }),
            Locks = Locks.SetItem(name, state with { Holders = state.Holders.Add(token, request), Waiting = state.Waiting.Remove(position) }),
            Grants = Grants.Add(new LockGrant(token, request.Lease, request.Number, HasWaited: token > position + 1)),
            Changed = Changed.Add(token, name),
        };
    }
}
