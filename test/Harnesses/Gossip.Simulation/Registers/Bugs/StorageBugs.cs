using Gossip.Paxos;

namespace Gossip.Simulation.Registers;

/// <summary>Replies are sent without a flush, and records are never flushed.</summary>
internal sealed class SkippedFlush : RegisterBug
{
    public override bool Flushes => false;

    public override bool Waits(AcceptorReply reply) => false;
}

/// <summary>A promise is sent before it is durable.</summary>
internal sealed class EarlyPromise : RegisterBug
{
    public override bool Waits(AcceptorReply reply) => reply is not Promise;
}

/// <summary>A node that lost its storage keeps its replica id.</summary>
internal sealed class ReusedStore : RegisterBug
{
    public override bool ReusesReplicaIds => true;
}

/// <summary>A bootstrap node that lost its storage takes its place again, and so votes twice.</summary>
internal sealed class ReboundFounder : RegisterBug
{
    public override bool RebindsFounders => true;
}

/// <summary>After a restart an acceptor does not know what it promised, and so votes twice.</summary>
internal sealed class ForgottenPromises : RegisterBug
{
    public override AcceptorPort Port(RegisterNode node, AcceptorId self) => new Forgetful(self);

    private sealed class Forgetful(AcceptorId self) : AcceptorPort(self)
    {
        public override void Replay(AcceptorRecord record)
        {
            if (record is not PromiseRecord)
            {
                base.Replay(record is AcceptRecord accept ? accept with { NextBallot = Ballot.None } : record);
            }
        }
    }
}
