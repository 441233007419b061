using Gossip.Paxos;
using Gossip.Primitives;

namespace Gossip.Simulation.Registers;

/// <summary>The users of one process start, and what becomes of their proposals.</summary>
internal sealed class NodeClient
{
    private const int Users = 2;
    private const double RefusedChance = 0.7;
    private static readonly TimeSpan RefusalMax = TimeSpan.FromMilliseconds(5);

    private readonly RegisterWorld _world;
    private readonly RegisterNode _node;
    private readonly Dictionary<Ticket, Action<ClientResult>> _calls = [];
    private readonly List<TableUser> _users = [];
    private ulong _highestSent;
    private Ticket _lastTicket;

    public NodeClient(RegisterWorld world, RegisterNode node)
    {
        (_world, _node) = (world, node);
        for (var i = 0; i < Users; i++)
        {
            _users.Add(new TableUser(world, node, this, i));
        }
    }

    /// <summary>The number of answered changes and reads of the user with the fewest.</summary>
    public int Answered => _users.Min(user => user.Answered);

    /// <summary>Whether no caller waits for an answer.</summary>
    public bool IsResting => _users.TrueForAll(user => user.IsResting);

    public void Begin() => _users.ForEach(user => user.Begin());

    public void Change(ReadOnlyMemory<byte> body, TimeSpan timeout, Action<ClientResult> then)
    {
        var ticket = NextTicket();
        _calls[ticket] = then;
        _node.Call((engine, now) => engine.Change(now, ticket, body, now + timeout));
    }

    public void Read(TimeSpan timeout, Action<ClientResult> then)
    {
        var ticket = NextTicket();
        _calls[ticket] = then;
        _node.Call((engine, now) => engine.Read(now, ticket, now + timeout));
    }

    /// <summary>Passes results to the callers that wait for them.</summary>
    public void Take(IReadOnlyList<ClientResult> results)
    {
        foreach (var result in results)
        {
            if (!_calls.Remove(result.Ticket, out var then))
            {
                throw new ViolationException("answered-once", $"call {result.Ticket} of node {_node.Index} was answered twice, or it never was made");
            }

            then(result);
        }
    }

    /// <summary>Counts a proposal that was sent. If its receiver is down, the connection may be refused.</summary>
    public void OnSent(NodeId to, Proposal proposal)
    {
        if (proposal.Change.Id.Sequence <= _highestSent)
        {
            _world.Counts.Count(Happening.Retry);
        }

        _highestSent = Math.Max(_highestSent, proposal.Change.Id.Sequence);
        if (_world.Find(to) is { IsUp: false } && _world.Chance(RefusedChance))
        {
            _node.Timers.After(_world.Between(TimeSpan.Zero, RefusalMax), () => OnUnreachable(to));
        }
    }

    private void OnUnreachable(NodeId to)
    {
        _world.Counts.Count(Happening.Unreachable);
        _node.Call((engine, now) => engine.OnUnreachable(now, to));
    }

    private Ticket NextTicket()
    {
        _lastTicket = _lastTicket.Next();
        return _lastTicket;
    }
}
