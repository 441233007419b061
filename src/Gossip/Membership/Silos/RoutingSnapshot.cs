using System.Collections.Immutable;
using Gossip.Primitives;

namespace Gossip.Silos;

/// <summary>Says which members get a message, and whose answer counts. Immutable.</summary>
internal sealed class RoutingSnapshot
{
    private readonly Dictionary<NodeId, RoutingState>? _silos;

    /// <summary>Creates the routing snapshot of a cluster without silos: the members that gossip knows, whose answers all count.</summary>
    public RoutingSnapshot(ClusterView view)
    {
        View = view;
        ByGossip = this;
        Undiscovered = [];
    }

    public RoutingSnapshot(ClusterView view, RoutingSnapshot byGossip, Dictionary<NodeId, RoutingState> silos, ImmutableArray<UndiscoveredSilo> undiscovered)
    {
        View = view;
        ByGossip = byGossip;
        MembersStandForSilos = byGossip.MembersStandForSilos;
        Undiscovered = undiscovered;
        _silos = silos;
    }

    /// <summary>The members. Only Orleans declares a serving silo dead, so one that gossip calls dead or has forgotten is merely suspected here.</summary>
    public ClusterView View { get; }

    /// <summary>The routing snapshot as gossip alone sees it.</summary>
    public RoutingSnapshot ByGossip { get; }

    /// <summary>The active silos without a known node, ordered by id. Each may have any tag, so no send to a group succeeds.</summary>
    public ImmutableArray<UndiscoveredSilo> Undiscovered { get; }

    public bool HasSilos => _silos is not null;

    /// <summary>Whether a target for silos selects plain members, so that a test needs no Orleans.</summary>
    public bool MembersStandForSilos { get; init; }

    /// <summary>The members whose silos have neither left nor been declared dead.</summary>
    public IReadOnlyList<ClusterMember> LivingSilos => field ??= [.. View.Present.Where(member => StateOf(member) is { IsSilo: true, IsGone: false })];

    /// <summary>The silos that senders wait for, although gossip calls them dead.</summary>
    public IReadOnlyList<ClusterMember> SilentSilos => field ??= [.. View.Members.Where(IsSilent)];

    /// <summary>Gets the routing state of a member of <see cref="View"/>.</summary>
    public RoutingState StateOf(ClusterMember member) => _silos is not null && _silos.TryGetValue(member.Id, out var state) ? state : default;

    public RoutingState StateOf(NodeInstance node) => View.Find(node.Id) is { } member && member.Instance == node ? StateOf(member) : default;

    public UndiscoveredSilo? FindUndiscovered(NodeId id)
    {
        foreach (var silo in Undiscovered)
        {
            if (silo.Instance.Id == id)
            {
                return silo;
            }
        }

        return null;
    }

    /// <summary>Gets a node if it is one of the <see cref="SilentSilos"/>.</summary>
    public ClusterMember? FindSilent(NodeInstance node) => View.Find(node.Id) is { } member && member.Instance == node && IsSilent(member) ? member : null;

    /// <summary>Names a node in an error. A silo gets its address too, because Orleans' log knows it by that.</summary>
    public string Describe(NodeInstance node) => View.Find(node.Id) is { } member && SiloMetadata.AddressOf(member) is { } address
        ? $"silo {UntrustedText.Clean(address)} (node {node})"
        : $"node {node}";

    private bool IsSilent(ClusterMember member) => member.IsPresent && StateOf(member).IsSilent;
}
