using Gossip.Coordination;
using Gossip.Paxos;
using Gossip.Primitives;

namespace Gossip.Simulation.Coordination;

/// <summary>A bug that is injected into a world of locks. The base class has none.</summary>
internal class CoordinationBug
{
    /// <summary>All bugs that can be injected.</summary>
    public static IReadOnlyDictionary<string, Func<CoordinationBug>> All { get; } = new Func<CoordinationBug>[]
    {
        () => new RenewalWithoutRound(),
        () => new CountFromAnswer(),
        () => new NoBootClock(),
        () => new OldCounts(),
        () => new StaleNote(),
        () => new IgnoredNote(),
        () => new IgnoredGap(),
        () => new EqualToken(),
        () => new SingleRelease(),
        () => new NoPause(),
        () => new ForgottenRefusal(),
    }.ToDictionary(create => create().GetType().Name);

    /// <summary>Whether a reply waits until its record is durable.</summary>
    public virtual bool WaitsForFlush => true;

    public virtual IRegisterFormat Format(IRegisterFormat format) => format;

    public virtual CoordinationState? StateOf(IRegisterState? state) => (CoordinationState?)state;

    /// <summary>Chooses the value that answers a question: the one that the voter reports, or the one that it answered from before.</summary>
    public virtual RegisterValue AnswersFrom(RegisterValue reported, RegisterValue previous) => reported;

    public virtual IRegisterMaintenance Keeper(IRegisterMaintenance counts) => counts;

    /// <summary>Replaces a proposal that a node receives.</summary>
    public virtual Proposal Receive(Proposal proposal) => proposal;

    /// <summary>Whether a coordinator answers a change without a round.</summary>
    public virtual bool AnswersAlone(CoordinationNode node, Change change) => false;

    /// <summary>The lowest version that a node demands of a new state.</summary>
    public virtual long Floor(long clock) => clock;

    /// <summary>The reading of the clock that counts sleep.</summary>
    public virtual long BootTicks(long ticks) => ticks;

    /// <summary>Gets the time until which an operation is repeated.</summary>
    public virtual Instant Deadline(CoordinationChange change, Instant now, Instant deadline) => deadline;

    public virtual void OnResult(LockClient agent, Moment now, Ticket ticket, CoordinationChange change, CoordinationResult? result) =>
        agent.OnResult(now, ticket, result);
}
