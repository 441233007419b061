using System.Collections.Immutable;
using Gossip.Engine;

namespace Gossip.Runtime;

/// <summary>Keeps the view for the application's messages: that of gossip, corrected by <see cref="SiloRules"/>. Thread-safe.</summary>
internal sealed class SiloRoster(INodeContext node)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<NodeInstance, SiloRole> _notices = [];
    private IReadOnlyDictionary<string, MessageHostState> _states = ImmutableDictionary<string, MessageHostState>.Empty;
    private Dictionary<string, ClusterMember> _lastSeen = []; // by address: a client forgets all members while none answers
    private volatile Views _latest = new(ClusterView.Empty, ClusterView.Empty);
    private TaskCompletionSource _deathNotice = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Occurs when <see cref="View"/> has changed although that of gossip has not.</summary>
    public Action? Changed { get; set; }

    /// <summary>Whether an active silo that gossip has never found is no target. Set before the node starts.</summary>
    public bool IgnoresSilosWithoutNodes { get; set; }

    /// <summary>Whether a target for silos selects plain members, so that a test needs no Orleans. Set before the node starts.</summary>
    public bool MembersStandForSilos { get; set; }

    /// <summary>The view. In a cluster without silos, it is that of gossip.</summary>
    public ClusterView View => Latest.Judged;

    public bool HasSilos => Latest is var views && views.Judged != views.OfGossip;

    /// <summary>The addresses of the silos that senders wait for, although gossip has not found them or calls them dead.</summary>
    public IReadOnlyList<string> Unreached => Latest is var views && views.Judged == views.OfGossip ? [] :
    [
        .. views.Judged.Members
            .Where(silo => silo.Role == SiloRole.Unknown
                || (silo is { Role: SiloRole.Serving, IsPresent: true } && views.OfGossip.Find(silo.Id) is not { IsPresent: true }))
            .Select(static silo => SiloRules.AddressOf(silo) ?? silo.Name),
    ];

    /// <summary>Completes with the next of the <see cref="DeathNotices"/> for this silo.</summary>
    public Task NextDeathNotice => Volatile.Read(ref _deathNotice).Task;

    private Views Latest => _latest is var views && views.OfGossip == node.View ? views : Update(change: null);

    public SiloRole RoleOf(NodeInstance silo) => View.Find(silo.Id) is { } member && member.Instance == silo ? member.Role : SiloRole.None;

    public void Follow(IReadOnlyDictionary<string, MessageHostState> states)
    {
        Update(() => _states = states);
        Changed?.Invoke();
    }

    /// <summary>Records that a member of the view begins to serve, or stops. A stop is final.</summary>
    public void TakeNotice(NodeInstance silo, SiloRole role)
    {
        Update(() => _notices[silo] = _notices.GetValueOrDefault(silo) == SiloRole.Stopping ? SiloRole.Stopping : role);
        Changed?.Invoke();
    }

    public void TakeDeathNotice() => Interlocked.Exchange(ref _deathNotice, new(TaskCreationOptions.RunContinuationsAsynchronously)).SetResult();

    private Views Update(Action? change)
    {
        lock (_gate)
        {
            change?.Invoke();
            var view = node.View;
            return change is null && _latest.OfGossip == view ? _latest : _latest = new(view, Judge(view));
        }
    }

    private ClusterView Judge(ClusterView view)
    {
        var missing = RememberAndFindMissing(view);
        var members = view.Members.RemoveAll(member => member.AwaitsFacts && missing.Exists(silo => silo.Id == member.Id)).AddRange(missing);
        var judged = ImmutableArray.CreateRange(members, member => SiloRules.Judge(member, StateOf(member), _notices.GetValueOrDefault(member.Instance)));
        foreach (var gone in _notices.Count == 0 ? [] : _notices.Keys.Except(members.Select(static member => member.Instance)).ToArray())
        {
            _notices.Remove(gone);
        }

        return judged.All(static member => member.Role == SiloRole.None)
            ? view
            : new ClusterView(view.Version, view.Local, judged.Sort(static (a, b) => a.Id.CompareTo(b.Id)));
    }

    /// <summary>Gets the silos that Orleans has not declared dead, and that are not in the view. A silo whose node has restarted is known to be gone.</summary>
    private List<ClusterMember> RememberAndFindMissing(ClusterView view)
    {
        Dictionary<string, ClusterMember> seen = new(StringComparer.Ordinal);
        foreach (var member in view.Members)
        {
            if (SiloRules.AddressOf(member) is { } address)
            {
                seen[address] = member;
            }
        }

        List<ClusterMember> missing = [];
        foreach (var (address, state) in _states.Where(silo => silo.Value != MessageHostState.Dead && !seen.ContainsKey(silo.Key)))
        {
            if (_lastSeen.TryGetValue(address, out var last))
            {
                missing.Add(seen[address] = last with { State = last.State == MemberState.Left ? MemberState.Left : MemberState.Dead });
            }
            else if (state == MessageHostState.Active && !IgnoresSilosWithoutNodes)
            {
                missing.Add(SiloRules.StandIn(address));
            }
        }

        _lastSeen = seen;
        missing.RemoveAll(silo => view.Find(silo.Id) is { } member && !IsReturning(member, silo));
        return [.. missing.OrderByDescending(static silo => silo.Instance.Generation).DistinctBy(static silo => silo.Id)];
    }

    /// <summary>Whether a client has found a forgotten silo again, but not yet its tags. Until then, the remembered ones count.</summary>
    private static bool IsReturning(ClusterMember member, ClusterMember remembered) =>
        member is { IsPresent: true, AwaitsFacts: true } && member.Instance == remembered.Instance;

    private MessageHostState? StateOf(ClusterMember member) =>
        SiloRules.AddressOf(member) is { } address && _states.TryGetValue(address, out var state) ? state : null;

    private sealed record Views(ClusterView OfGossip, ClusterView Judged);
}
