using Gossip.Silos;

namespace Gossip.Topics;

/// <summary>The nodes of a queue group, which take turns. Cordoned silos come after the others. Last are suspects, and silos that start or stop.</summary>
internal sealed class QueueGroupRoute
{
    private readonly GroupNode[] _ready;
    private readonly GroupNode[] _cordoned;
    private readonly GroupNode[] _notReady;

    public QueueGroupRoute(string name, ClusterMember[] members, RoutingSnapshot routing)
    {
        Name = name;
        var ready = Array.FindAll(members, member => IsReady(member, routing));
        _ready = [.. ready.Where(member => !routing.StateOf(member).IsCordoned).Select(ToNode)];
        _cordoned = [.. ready.Where(member => routing.StateOf(member).IsCordoned).Select(ToNode)];
        _notReady = [.. members.Where(member => !IsReady(member, routing)).Select(ToNode)];

        GroupNode ToNode(ClusterMember member) => new(name, member.Instance);
    }

    public string Name { get; }

    public int Count => _ready.Length + _cordoned.Length + _notReady.Length;

    /// <summary>Whether an outcome shows that no subscription began to handle the message, so that the group's next node may get it.</summary>
    public static bool AllowsFailover(SendOutcome outcome) => outcome is SendOutcome.Unreachable or SendOutcome.NoHandler or SendOutcome.Refused;

    /// <summary>Whether a later attempt has a node that is likely to answer. If not, a call waits at an overloaded node instead of failing over.</summary>
    public bool HasReadyAfter(int attempt) => attempt + 1 < _ready.Length;

    /// <summary>Gets the node for an attempt, from 0 to <see cref="Count"/> - 1. <paramref name="turn"/> rises with each publication.</summary>
    public GroupNode Candidate(int turn, int attempt)
    {
        var position = (uint)turn + attempt;
        if (attempt < _ready.Length)
        {
            return _ready[position % _ready.Length];
        }

        var others = attempt < _ready.Length + _cordoned.Length ? _cordoned : _notReady;
        return others[(position - _ready.Length) % others.Length];
    }

    public static bool IsReady(ClusterMember member, RoutingSnapshot routing) => member.State != MemberState.Suspect && routing.StateOf(member).IsAwaited;
}

/// <summary>A node of a queue group, and what all publications to it have in common.</summary>
internal sealed class GroupNode(string group, NodeInstance instance)
{
    private DerivedOptions? _last;

    public NodeInstance Instance => instance;

    public GroupRecipient[] Recipients => field ??= [new(group, instance.Id)];

    public PublishResult Handled => field ??= new([new PublishedTarget(instance, group, SendOutcome.Handled, Error: null)]);

    /// <summary>Gets the options of an attempt. Most publications have those of the one before.</summary>
    public SendOptions OptionsFor(SendOptions given, bool failsFast, bool movesOn)
    {
        if (_last is { } last && ReferenceEquals(last.Given, given) && (last.Derived.FailsFast, last.Derived.MovesOn) == (failsFast, movesOn))
        {
            return last.Derived;
        }

        var derived = given with { FailsFast = failsFast, MovesOn = movesOn };
        _last = new DerivedOptions(given, derived);
        return derived;
    }

    private sealed record DerivedOptions(SendOptions Given, SendOptions Derived);
}
