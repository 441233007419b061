using Gossip.Silos;

namespace Gossip.Topics;

/// <summary>The nodes of a queue group, which take turns. Cordoned silos come after the others. Last are suspects, and silos that start or stop.</summary>
internal sealed class QueueGroupRoute
{
    private readonly NodeInstance[] _ready;
    private readonly NodeInstance[] _cordoned;
    private readonly NodeInstance[] _notReady;

    public QueueGroupRoute(string name, ClusterMember[] members, RoutingSnapshot routing)
    {
        Name = name;
        var ready = Array.FindAll(members, member => IsReady(member, routing));
        _ready = [.. ready.Where(member => !routing.StateOf(member).IsCordoned).Select(static member => member.Instance)];
        _cordoned = [.. ready.Where(member => routing.StateOf(member).IsCordoned).Select(static member => member.Instance)];
        _notReady = [.. members.Where(member => !IsReady(member, routing)).Select(static member => member.Instance)];
    }

    public string Name { get; }

    public int Count => _ready.Length + _cordoned.Length + _notReady.Length;

    /// <summary>Whether an outcome shows that no subscription began to handle the message, so that the group's next node may get it.</summary>
    public static bool AllowsFailover(SendOutcome outcome) => outcome is SendOutcome.Unreachable or SendOutcome.NoHandler or SendOutcome.Refused;

    /// <summary>Whether a later attempt has a node that is likely to answer. If not, a call waits at an overloaded node instead of failing over.</summary>
    public bool HasReadyAfter(int attempt) => attempt + 1 < _ready.Length;

    /// <summary>Gets the node for an attempt, from 0 to <see cref="Count"/> - 1. <paramref name="turn"/> rises with each publication.</summary>
    public NodeInstance Candidate(int turn, int attempt)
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
