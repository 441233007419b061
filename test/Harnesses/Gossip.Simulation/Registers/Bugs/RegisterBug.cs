using Gossip.Paxos;

namespace Gossip.Simulation.Registers;

/// <summary>A bug that is injected into a world. The base class has none.</summary>
internal class RegisterBug
{
    /// <summary>All bugs that can be injected.</summary>
    public static IReadOnlyDictionary<string, Func<RegisterBug>> All { get; } = new Func<RegisterBug>[]
    {
        () => new SkippedFlush(),
        () => new EarlyPromise(),
        () => new LowerBallot(),
        () => new ForgottenSeal(),
        () => new UnchosenSeal(),
        () => new RepeatedInstall(),
        () => new ServedTooEarly(),
        () => new SealedRead(),
        () => new ForgottenPromises(),
        () => new ReboundFounder(),
        () => new ReusedStore(),
        () => new OneReplicaRead(),
        () => new WrongBase(),
        () => new FailureAsDeparture(),
        () => new HeldStateForAny(),
        () => new PromiseWithoutState(),
        () => new ForgottenBasis(),
    }.ToDictionary(create => create().GetType().Name);

    /// <summary>Whether written records ever become durable.</summary>
    public virtual bool Flushes => true;

    /// <summary>Whether a node that lost its storage keeps its replica id.</summary>
    public virtual bool ReusesReplicaIds => false;

    /// <summary>Whether a bootstrap node whose storage was lost takes its place again.</summary>
    public virtual bool RebindsFounders => false;

    /// <summary>Whether the first answer to a read is believed.</summary>
    public virtual bool BelievesOneReplica => false;

    /// <summary>Draws a world in which the bug can show.</summary>
    public virtual RegisterSetup Draw(ulong seed) => RegisterRun.DrawPlain(seed);

    /// <summary>Replaces what gossip reports about a member.</summary>
    public virtual PaxosPeer See(PaxosPeer peer) => peer;

    public virtual AcceptorPort Port(RegisterNode node, AcceptorId self) => new(self);

    /// <summary>Whether a reply waits until its record is durable.</summary>
    public virtual bool Waits(AcceptorReply reply) => true;

    /// <summary>Replaces a proposal that a node receives.</summary>
    public virtual Proposal Receive(Proposal proposal) => proposal;

    /// <summary>Replaces a request or a reply that a node receives.</summary>
    public virtual T Receive<T>(RegisterNode node, T message)
        where T : class => message;

    /// <summary>Replaces a request that a proposer sends.</summary>
    public virtual IEnumerable<AcceptorRequest> Send(AcceptorRequest request) => [request];
}
