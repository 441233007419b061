using System.Collections.Immutable;
using Gossip.Silos;

namespace Gossip.AspNetCore;

/// <summary>Keeps the latest changes of members and the latest warnings of a node, also while no page is open. Thread-safe.</summary>
/// <remarks>Changes of tags and metadata are left out. Applications make them often, so they would displace the failures.</remarks>
internal sealed class RecentEvents
{
    public const int Capacity = 100;

    private const int MaxSilos = 1000;

    /// <summary>The name of the log message about a suspected or dead member. The change of the member is an event already.</summary>
    private const string MemberWarning = "StateWorsened";

    private readonly Lock _gate = new();
    private readonly List<Entry> _entries = [];

    /// <summary>The nodes of the latest silos, by their addresses. A view forgets a silo's address when its node restarts.</summary>
    private readonly OrderedDictionary<string, NodeId> _nodes = new(StringComparer.Ordinal);
    private long _count;

    /// <summary>Records the events of a node until it stops.</summary>
    public void Follow(GossipNode node)
    {
        var first = node.View;
        foreach (var member in first.Members)
        {
            RememberSilo(member);
        }

        if (first.Members.FirstOrDefault(static member => member.IsLocal) is { } self)
        {
            Add(new Entry("Started", "began to record events") { Member = self });
        }

        // A hook for all events would make the node create one for each message.
        node.Hook<MemberChanged>((changed, _) =>
        {
            OnMemberChanged(changed.Change, first);
            return default;
        });
        node.Hook<NodeWarned>((warned, _) =>
        {
            OnWarned(warned);
            return default;
        });
    }

    /// <summary>Gets the events, the latest first.</summary>
    /// <param name="view">The source of names. The name of a new member arrives a moment after the member.</param>
    public ImmutableArray<DashboardEvent> Read(ClusterView view)
    {
        lock (_gate)
        {
            return [.. Enumerable.Reverse(_entries).Select(entry => new DashboardEvent(
                entry.Time, entry.Kind, entry.Member is { } member ? (view.Find(member.Id) ?? member).Name : null, entry.Text) { Id = entry.Id })];
        }
    }

    /// <summary>Adds the name of a silo's node, if this node has ever seen that.</summary>
    public SiloEntry WithNode(SiloEntry silo)
    {
        lock (_gate)
        {
            return silo.Node is null && _nodes.TryGetValue(silo.Address, out var node) ? silo with { Node = node.DisplayName } : silo;
        }
    }

    internal void OnMemberChanged(ClusterChange change, ClusterView first)
    {
        var member = change.Member;
        RememberSilo(member);
        var text = (change.Kind, member.State) switch
        {
            (ClusterChangeKind.Updated, _) => null,
            (ClusterChangeKind.Added, _) when first.Find(member.Id) is { } known && known.Instance == member.Instance && known.State == member.State => null,
            (ClusterChangeKind.Removed, _) => "was forgotten",
            (_, MemberState.Suspect) => "is suspected",
            (_, MemberState.Dead) => "was declared dead",
            (_, MemberState.Leaving) => "is leaving",
            (_, MemberState.Left) => "left",
            (ClusterChangeKind.Restarted, _) => "restarted",
            (_, MemberState.Joining) => "is joining",
            _ => change.Previous is null or { State: MemberState.Joining } ? "joined" : "is alive again",
        };
        if (text is not null)
        {
            Add(new Entry(change.Kind == ClusterChangeKind.Removed ? "Removed" : member.State.ToString(), text) { Member = member });
        }
    }

    internal void OnWarned(NodeWarned warned)
    {
        if (warned.Id.Name != MemberWarning)
        {
            Add(new Entry("Warning", DashboardJson.Shorten(warned.Message, DashboardJson.MaxMessageLength)) { Warning = (warned.Id.Id, warned.Id.Name) });
        }
    }

    private void RememberSilo(ClusterMember member)
    {
        lock (_gate)
        {
            if (SiloMetadata.AddressOf(member) is { } address && _nodes.TryAdd(address, member.Id) && _nodes.Count > MaxSilos)
            {
                _nodes.RemoveAt(0);
            }
        }
    }

    private void Add(Entry entry)
    {
        lock (_gate)
        {
            // Only the latest warning of each kind stays, because a sender outside the cluster can cause some kinds without limit.
            _entries.RemoveAll(other => entry.Warning is not null && other.Warning == entry.Warning);
            if (_entries.Count == Capacity)
            {
                _entries.RemoveAt(0);
            }

            var id = entry.Warning is { } warning ? $"{warning}" : $"{++_count}";
            _entries.Add(entry with { Id = id, Time = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() });
        }
    }

    private sealed record Entry(string Kind, string Text)
    {
        public string Id { get; init; } = "";

        public long Time { get; init; }

        public ClusterMember? Member { get; init; }

        public (int Id, string? Name)? Warning { get; init; }
    }
}
