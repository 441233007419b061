using Gossip.Coordination;
using Gossip.Paxos;

namespace Gossip.Simulation.Coordination;

/// <summary>
/// Runs one seed in which an increment is repeated after its result has expired. Either its machine is suspended before the answer arrives, or copies of its
/// packets arrive minutes late. The increment must count at most once, and the writes of running nodes must not be refused.
/// </summary>
internal sealed class LateChangeRun(CoordinationSetup setup, CoordinationBug? bug = null)
{
    public const string Once = "once";
    private const string Counter = "counter";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly CoordinationWorld _world = new(setup with { Users = 0, Loss = 0 }, bug);
    private ClientResult? _increment;

    /// <summary>Suspends a machine some milliseconds after it began the increment. Packets that arrive meanwhile are lost.</summary>
    /// <returns>The status of the increment.</returns>
    public ClientStatus Suspend()
    {
        var writer = Begin();
        Increment(writer);
        _world.Run(_world.Setup.DelayMax * _world.Random.NextDouble());
        writer.Pause(sleeps: true);
        _world.Cut(writer.Index, hears: false);
        LetResultsExpire(writer);
        _world.Heal(writer.Index);
        writer.Resume();
        if (_world.Chance(0.5))
        {
            // Another write can create the expired session again before the increment is repeated.
            writer.Write(Add("other"), Patience, static _ => { });
        }

        // The machine does not know that it slept, so its first new write may carry an old serial and be refused, too. The next write must succeed.
        _world.Run(Patience);
        writer.Write(Add("other"), Patience, static _ => { });
        return Check(writer);
    }

    /// <summary>Delivers copies of the increment's packets to all nodes, minutes after the increment has ended.</summary>
    /// <returns>The status of the increment.</returns>
    public ClientStatus Delay()
    {
        var writer = Begin();
        List<Proposal> copies = [];
        _world.ProposalArrived += copies.Add;
        Increment(writer);
        _world.Run(Patience, () => _increment is not null);
        _world.ProposalArrived -= copies.Add;
        LetResultsExpire(writer);
        foreach (var (copy, node) in copies.SelectMany(copy => _world.Nodes.Select(node => (copy, node))))
        {
            _world.Send(writer.Index, node.Id, there => there.OnProposal(copy));
        }

        return Check(writer);
    }

    private static WriteStore Add(string key) => new([], [new AddToEntry(key, 1)]);

    private CoordinationNode Begin()
    {
        _world.Start();
        _world.Run(TimeSpan.FromMinutes(1), () => _world.Nodes.TrueForAll(static node => !node.Engine.HistoryId.IsNone));
        _world.Run(TimeSpan.FromSeconds(10)); // the voters settle
        var writer = Any(except: null);
        Write(writer, "first");
        return writer;
    }

    private void Increment(CoordinationNode writer) => writer.Change(Add(Counter), Patience, result => _increment = result);

    /// <summary>Lets other nodes write now and then, until the coordinator has removed the writer's session.</summary>
    private void LetResultsExpire(CoordinationNode writer)
    {
        do
        {
            _world.Run(_world.Between(0, 60));
            Write(Any(except: writer), "other");
        }
        while (_world.Nodes.Exists(node => node is { IsPaused: false, Engine.IsLeading: true } && node.Engine.Proposer.Chosen!.Sessions.Contains(writer.Self)));
    }

    private ClientStatus Check(CoordinationNode writer)
    {
        _world.Run(Patience);
        var count = Write(writer, Counter).Number - 1;
        return count == 1 || (count == 0 && _increment!.Status != ClientStatus.Done)
            ? _increment!.Status
            : throw new ViolationException(Once, $"an increment with the status {_increment!.Status} counted {count} times");
    }

    private CoordinationResult Write(CoordinationNode node, string key)
    {
        CoordinationResult? result = null;
        node.Write(Add(key), Patience, answer => result = answer);
        return _world.Run(Patience, () => result is not null) ? result! : throw new ViolationException(Once, $"a write of running node {node.Index} failed");
    }

    private CoordinationNode Any(CoordinationNode? except)
    {
        var nodes = _world.Nodes.FindAll(node => node != except);
        return nodes[_world.Random.Next(nodes.Count)];
    }
}

/// <summary>Proposers do not check whether a change's result may have been forgotten.</summary>
internal sealed class RepeatedChange : CoordinationBug
{
    public override Proposal Receive(Proposal proposal) => proposal with { After = null };
}
