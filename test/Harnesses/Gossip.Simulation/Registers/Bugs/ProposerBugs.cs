using Gossip.Paxos;

namespace Gossip.Simulation.Registers;

/// <summary>A proposer installs the next epoch when it has proposed the seal, not when the seal is chosen.</summary>
internal sealed class UnchosenSeal : RegisterBug
{
    private readonly Dictionary<Position, RegisterValue> _values = [];

    public override AcceptorPort Port(RegisterNode node, AcceptorId self) => new Watched(this, self);

    public override IEnumerable<AcceptorRequest> Send(AcceptorRequest request)
    {
        yield return request;
        if (request is not Accept accept || request.Register.Epoch == 0 || !_values.TryGetValue(accept.Delta.Base, out var held)
            || accept.Delta.ApplyTo(held) is not { NextConfiguration: { } next } sealedValue)
        {
            yield break;
        }

        var opening = sealedValue.OpenNextEpoch();
        foreach (var acceptor in next.Acceptors)
        {
            yield return new InstallRequest(Ballot.None, opening) { Register = opening.GetRegisterId(default), To = acceptor, Tag = request.Tag };
        }
    }

    /// <summary>Passes the state of the proposer to the injected bug.</summary>
    private sealed class Watched(UnchosenSeal bug, AcceptorId self) : AcceptorPort(self)
    {
        public override AcceptorRecord? Handle(AcceptorRequest request, out AcceptorReply reply)
        {
            var record = base.Handle(request, out reply);
            if (Acceptor.Value is { } value)
            {
                bug._values[value.Position] = value;
            }

            return record;
        }
    }
}

/// <summary>A reader uses the first answer instead of a majority.</summary>
internal sealed class OneReplicaRead : RegisterBug
{
    public override bool BelievesOneReplica => true;
}

/// <summary>Proposers do not check whether a change's result may have been forgotten.</summary>
internal sealed class UncheckedRetry : RegisterBug
{
    public override Proposal Receive(Proposal proposal) => proposal with { After = null };
}
