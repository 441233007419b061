using System.Collections.Immutable;
using Gossip.Runtime;

namespace Gossip.Silos;

/// <summary>Combines gossip's view, the notices of silos and Orleans' membership into a <see cref="RoutingSnapshot"/>. Thread-safe.</summary>
internal sealed class SiloDirectory(INodeContext node)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<NodeInstance, SiloNotice> _notices = [];
    private readonly SiloNodeCache _memory = new();

    /// <summary>The silos that this node has seen serve since its latest copy of Orleans' membership, which lacks them.</summary>
    private readonly HashSet<NodeInstance> _newerThanCopy = [];
    private IReadOnlyDictionary<string, MessageHostState> _membership = ImmutableDictionary<string, MessageHostState>.Empty;
    private volatile RoutingSnapshot _routing = new(ClusterView.Empty);
    private volatile RoutingSnapshot _byGossip = new(ClusterView.Empty);
    private volatile ClusterView _latestWithOthers = ClusterView.Empty;
    private volatile string? _membershipFailure;

    /// <summary>Occurs when <see cref="Routing"/> has changed although gossip's view has not.</summary>
    public event EventHandler? Changed;

    /// <summary>See <see cref="RoutingSnapshot.MembersStandForSilos"/>. Set before the node starts.</summary>
    public bool MembersStandForSilos { get; set; }

    /// <summary>Why Orleans' membership cannot be read, or null.</summary>
    public string? MembershipFailure => _membershipFailure;

    /// <summary>The routing snapshot of the application's messages. It is the same object until something changes.</summary>
    public RoutingSnapshot Routing
    {
        get
        {
            var routing = _routing;
            return routing.ByGossip.View == node.View ? routing : CatchUpWithGossip();
        }
    }

    /// <summary>The routing snapshot by gossip alone. It takes no lock, because the cache's heartbeats must not wait for a pool thread.</summary>
    public RoutingSnapshot ByGossip
    {
        get
        {
            var view = node.View;
            var routing = _byGossip;
            if (routing.View != view)
            {
                routing = new RoutingSnapshot(view) { MembersStandForSilos = MembersStandForSilos };
                _byGossip = routing;
            }

            return routing;
        }
    }

    /// <inheritdoc cref="MessageHostLink.LatestMembers"/>
    public IEnumerable<ClusterMember> LatestMembers => _latestWithOthers.Members.Where(static member => !member.IsLocal);

    /// <inheritdoc cref="RoutingSnapshot.SilentSilos"/>
    public IEnumerable<SilentSilo> ListSilent() => Routing.SilentSilos.Select(Describe);

    public SilentSilo? FindSilent(NodeInstance silo) => Routing.FindSilent(silo) is { } member ? Describe(member) : null;

    public void OnViewChanged(ClusterView view)
    {
        if (view.Members.Length > 1)
        {
            _latestWithOthers = view;
        }
    }

    public void TakeMembership(IReadOnlyDictionary<string, MessageHostState> membership)
    {
        lock (_gate)
        {
            _membership = membership;
            _newerThanCopy.Clear();
            _routing = CreateSnapshot();
        }

        Changed?.Invoke(this, EventArgs.Empty);
        _membershipFailure = null;
    }

    /// <inheritdoc cref="SiloDigestBuilder.Digest"/>
    public ulong Digest() => SiloDigestBuilder.Digest(node.View, Volatile.Read(ref _membership));

    public void TakeMembershipFailure(string cause) => _membershipFailure = cause;

    public void TakeNotice(SiloNotice notice)
    {
        lock (_gate)
        {
            // A stop is final, even if the notice of the start arrives after it.
            if (_notices.GetValueOrDefault(notice.Silo) is not { IsStopping: true })
            {
                _notices[notice.Silo] = notice;
            }

            _routing = CreateSnapshot();
        }

        Changed?.Invoke(this, EventArgs.Empty);
    }

    private SilentSilo Describe(ClusterMember silo) => SilentSilo.Of(silo, node.TimeProvider.GetUtcNow());

    private RoutingSnapshot CatchUpWithGossip()
    {
        lock (_gate)
        {
            if (_routing.ByGossip.View != node.View)
            {
                _routing = CreateSnapshot();
            }

            return _routing;
        }
    }

    private RoutingSnapshot CreateSnapshot()
    {
        var byGossip = ByGossip;
        var (members, neverFound) = _memory.Update(byGossip.View, _membership, node.TimeProvider.GetUtcNow());
        ForgetNoticesExceptOf(members);

        Dictionary<NodeId, RoutingState> silos = [];
        foreach (var member in members)
        {
            if (ServingAnnouncer.Read(member, _notices.GetValueOrDefault(member.Instance)) is { } announced)
            {
                var state = SiloStateRule.Decide(announced, FindInOrleans(member));
                silos[member.Id] = new RoutingState(state, SiloMetadata.IsCordoned(member))
                {
                    IsSilent = member.State == MemberState.Dead && state == SiloState.Serving,
                    IsPresumedDead = member.State == MemberState.Dead && SiloMetadata.AddressOf(byGossip.View.Local) is null,
                };
                RecordIfNewerThanCopy(member, silos[member.Id]);
            }
        }

        if (silos.Count == 0 && neverFound.IsEmpty)
        {
            return byGossip;
        }

        var kept = members.Select(member => KeepWhileListed(member, silos.GetValueOrDefault(member.Id)));
        return new RoutingSnapshot(new ClusterView(byGossip.View.Version, byGossip.View.Local, [.. kept]), byGossip, silos, neverFound);
    }

    /// <summary>A node without Orleans never gets a copy, so it must go by gossip.</summary>
    private void RecordIfNewerThanCopy(ClusterMember member, RoutingState state)
    {
        var isMissingFromCopy = _membership.Count > 0 && FindInOrleans(member) is null;
        if (isMissingFromCopy && member.IsPresent && state.Serves)
        {
            _newerThanCopy.Add(member.Instance);
        }
    }

    /// <summary>Orleans decides which silos are alive. So gossip's verdict on a serving silo in Orleans' membership is only a suspicion.</summary>
    private ClusterMember KeepWhileListed(ClusterMember member, RoutingState state)
    {
        if (member.State != MemberState.Dead || !state.Serves)
        {
            return member;
        }

        var mayBeListed = FindInOrleans(member) is not null || _memory.AwaitsCopy(member) || _newerThanCopy.Contains(member.Instance);
        return mayBeListed ? member with { State = MemberState.Suspect } : member;
    }

    private MessageHostState? FindInOrleans(ClusterMember member) =>
        SiloMetadata.AddressOf(member) is { } address && _membership.TryGetValue(address, out var state) ? state : null;

    private void ForgetNoticesExceptOf(List<ClusterMember> members)
    {
        if (_notices.Count == 0)
        {
            return;
        }

        foreach (var silo in _notices.Keys.Except(members.Select(static member => member.Instance)).ToArray())
        {
            _notices.Remove(silo);
        }
    }
}
