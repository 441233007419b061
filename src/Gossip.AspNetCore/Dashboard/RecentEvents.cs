using System.Collections.Immutable;

namespace Gossip.AspNetCore;

/// <summary>Keeps the latest changes of members and the latest warnings of a node, also while no page is open. Thread-safe.</summary>
/// <remarks>Changes of tags and metadata are left out. Applications make them often, so they would displace the failures.</remarks>
internal sealed class RecentEvents
{
    public const int Capacity = 100;

    /// <summary>The name of the log message about a suspected or dead member. The change of the member is an event already.</summary>
    private const string MemberWarning = "StateWorsened";

    private readonly Lock _gate = new();
    private readonly List<Entry> _entries = [];

    /// <summary>Records the events of a node until it stops.</summary>
    public void Follow(GossipNode node)
    {
        var first = node.View;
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
                entry.Time, entry.Kind, entry.Member is { } member ? (view.Find(member.Id) ?? member).Name : null, entry.Text))];
        }
    }

    internal void OnMemberChanged(ClusterChange change, ClusterView first)
    {
        var member = change.Member;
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

            _entries.Add(entry with { Time = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds() });
        }
    }

    private sealed record Entry(string Kind, string Text)
    {
        public long Time { get; init; }

        public ClusterMember? Member { get; init; }

        public (int Id, string? Name)? Warning { get; init; }
    }
}
