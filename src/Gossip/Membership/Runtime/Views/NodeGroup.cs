using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Gossip.Primitives;
using Gossip.Runtime;
using Microsoft.Extensions.Logging;

namespace Gossip;

/// <summary>A member of a group with its data.</summary>
/// <typeparam name="TData">The type of the data.</typeparam>
/// <param name="Member">The latest snapshot of the member.</param>
/// <param name="Data">The data that was created for the member.</param>
public sealed record GroupMember<TData>(ClusterMember Member, TData Data);

/// <summary>
/// The members that satisfy a condition, each with its own data, such as a connection or a counter. Only present members count: those that are alive,
/// suspected or leaving (see <see cref="ClusterView.Present"/>). Created by <see cref="GossipNode.Group{TData}"/>. Thread-safe.
/// </summary>
/// <remarks>
/// Data is created each time a member enters the group, and a restarted member gets new data. The data is released exactly once: when the member leaves,
/// dies, restarts or stops satisfying the condition, or when the group is disposed or its node stops.
/// </remarks>
/// <typeparam name="TData">The type of the data.</typeparam>
public sealed class NodeGroup<TData> : IAsyncDisposable
{
    private readonly Predicate<ClusterMember> _belongs;
    private readonly Func<ClusterMember, TData> _added;
    private readonly Action<ClusterMember, TData>? _removed;
    private readonly ILogger _logger;
    private readonly CancellationTokenSource _stop = new();
    private readonly Task _watching;
    private ImmutableSortedDictionary<NodeId, GroupMember<TData>> _members = ImmutableSortedDictionary<NodeId, GroupMember<TData>>.Empty;

    internal NodeGroup(
        ObservableValue<ClusterView> views,
        Predicate<ClusterMember> belongs,
        Func<ClusterMember, TData> added,
        Action<ClusterMember, TData>? removed,
        ILogger logger)
    {
        _belongs = belongs;
        _added = added;
        _removed = removed;
        _logger = logger;
        ApplyView(views.Current); // so that the group already contains the present members
        _watching = Task.Run(() => WatchAsync(views));
    }

    /// <summary>Gets the present members of the group, ordered by identity.</summary>
    public IEnumerable<GroupMember<TData>> Members => Volatile.Read(ref _members).Values;

    /// <summary>Gets the number of members in the group.</summary>
    public int Count => Volatile.Read(ref _members).Count;

    /// <summary>Finds a member of the group.</summary>
    /// <param name="id">The identity of the member.</param>
    /// <param name="member">The member and its data, or null when it is not in the group.</param>
    /// <returns>Whether the member is in the group.</returns>
    public bool TryFind(NodeId id, [NotNullWhen(true)] out GroupMember<TData>? member) => Volatile.Read(ref _members).TryGetValue(id, out member);

    /// <summary>Ends the group, and releases the data of all its members.</summary>
    /// <returns>A task that completes when all data is released.</returns>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync().ConfigureAwait(false);
        await _watching.ConfigureAwait(false);
    }

    private async Task WatchAsync(ObservableValue<ClusterView> views)
    {
        try
        {
            await foreach (var view in views.ReadAsync(_stop.Token).ConfigureAwait(false))
            {
                ApplyView(view);
            }
        }
        catch (OperationCanceledException)
        {
            // The group was disposed.
        }

        foreach (var (_, remaining) in _members)
        {
            Remove(remaining);
        }
    }

    private void ApplyView(ClusterView view)
    {
        foreach (var (id, known) in _members)
        {
            if (view.Find(id) is not { IsPresent: true } member || member.Instance != known.Member.Instance || !Belongs(member))
            {
                Remove(known);
            }
            else if (!ReferenceEquals(member, known.Member))
            {
                Volatile.Write(ref _members, _members.SetItem(id, known with { Member = member }));
            }
        }

        foreach (var member in view.Members)
        {
            if (member.IsPresent && !_members.ContainsKey(member.Id) && Belongs(member))
            {
                Add(member);
            }
        }
    }

    // The following methods call the user's code. An exception from that code stops neither the group nor the node.

    private bool Belongs(ClusterMember member)
    {
        try
        {
            return _belongs(member);
        }
        catch (Exception e)
        {
            GossipLog.GroupFunctionFailed(_logger, member.Instance, e);
            return false;
        }
    }

    private void Add(ClusterMember member)
    {
        try
        {
            Volatile.Write(ref _members, _members.Add(member.Id, new GroupMember<TData>(member, _added(member))));
        }
        catch (Exception e)
        {
            GossipLog.GroupFunctionFailed(_logger, member.Instance, e);
        }
    }

    private void Remove(GroupMember<TData> member)
    {
        Volatile.Write(ref _members, _members.Remove(member.Member.Id));
        try
        {
            _removed?.Invoke(member.Member, member.Data);
        }
        catch (Exception e)
        {
            GossipLog.GroupFunctionFailed(_logger, member.Member.Instance, e);
        }
    }
}
