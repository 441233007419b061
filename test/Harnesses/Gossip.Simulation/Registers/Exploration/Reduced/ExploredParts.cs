using Gossip.Paxos;

namespace Gossip.Simulation.Registers;

/// <summary>The work of a proposer to which a message belongs. It replaces the tags of messages.</summary>
internal enum Belonging
{
    /// <summary>Ended work, or the proposer does not compare the tag.</summary>
    Past,

    /// <summary>The current phase of the proposer.</summary>
    Phase,

    /// <summary>The current reconfiguration.</summary>
    Staging,
}

/// <summary>A request under way, without its tag. A spent one was delivered, and can only arrive again as a duplicate.</summary>
internal sealed record SentRequest(int Proposer, int Acceptor, AcceptorRequest Request, Belonging Belongs, bool IsSpent = false)
{
    public Ballot Ballot => Request switch
    {
        Prepare prepare => prepare.Ballot,
        Accept accept => accept.Ballot,
        _ => Ballot.None,
    };

    /// <summary>Whether it can only report the end of its epoch.</summary>
    public bool IsProbe => Request is Query && Belongs == Belonging.Past;

    /// <summary>Whether it proposes a value that ends the epoch.</summary>
    public bool IsSeal =>
        Request is Accept accept && (accept.Delta.Full?.NextConfiguration is not null || accept.Delta.Batches.Any(batch => !batch.Seal.IsEmpty));

    /// <summary>Whether it does not change later answers of the acceptor.</summary>
    public bool IsRead => Request is Query or StageRequest;

    /// <summary>Gets this request after the end of its phase. Its reply no longer matters, so the value that the proposer knows is removed.</summary>
    public SentRequest Past() =>
        this with { Request = Request is Prepare prepare ? prepare with { Known = Position.None } : Request, Belongs = Belonging.Past };

    public SentRequest Probe() =>
        this with { Request = new Query(Position.None, WantsDelta: false) { Register = Request.Register, To = Request.To }, Belongs = Belonging.Past };

    public override string ToString() => $"p{Proposer}->a{Acceptor} {Request.GetType().Name} {Ballot} ({Belongs}{(IsSpent ? ", again" : "")})";
}

/// <summary>A reply under way, without its tag.</summary>
internal sealed record SentReply(int Proposer, int Acceptor, AcceptorReply Reply, Belonging Belongs)
{
    /// <summary>Whether a proposer ignores the reply if its tag is not the current one.</summary>
    public bool IsTagged => Reply is Promise or Accepted or Rejected or InstallReply or StageReply or Paxos.QueryReply;

    /// <summary>
    /// Whether a second copy in the same phase has no effect. A proposer stores votes and refusals in a set, and takes the higher of two rounds.
    /// </summary>
    public bool IsIdempotent => Reply is Promise { Delta.Full: not null } or Accepted or Rejected or StageReply or Paxos.QueryReply or EpochEndedReply;

    public override string ToString() => $"a{Acceptor}->p{Proposer} {Reply.GetType().Name} ({Belongs})";
}

/// <summary>The effect of a request on an acceptor.</summary>
/// <param name="Acceptor">The new state of the acceptor.</param>
/// <param name="Reply">Its reply.</param>
/// <param name="IsTagged">Whether the proposer ignores the reply in another phase.</param>
/// <param name="IsMoved">Whether the epoch has ended.</param>
/// <param name="Vote">The number of the accepted value, or -1.</param>
internal sealed record Handled(int Acceptor, int Reply, bool IsTagged, bool IsMoved, int Vote);

/// <summary>The effect of a step of a proposer.</summary>
/// <param name="Proposer">The new state of the proposer.</param>
/// <param name="Requests">The requests that it sent.</param>
/// <param name="IsVisible">Whether the step is visible: the proposer sent a request, answered a client, or changed its phase.</param>
/// <param name="IsNewPhase">Whether messages of the previous phase are void.</param>
/// <param name="IsNewStaging">Whether messages of the previous reconfiguration are void.</param>
/// <param name="Settled">The answers to clients.</param>
internal sealed record Acted(int Proposer, int[] Requests, bool IsVisible, bool IsNewPhase, bool IsNewStaging, ProposalOutcome[] Settled)
{
    /// <summary>The sets of chosen values with which the answers were already checked.</summary>
    public HashSet<int> Checked { get; } = [];
}

/// <summary>The faults and reconfigurations that are still allowed.</summary>
internal readonly record struct Left(int Duplicates, int Restarts, int Ticks, int Reconfigurations)
{
    private const int Bits = 4;
    private const int Mask = (1 << Bits) - 1;

    public static Left Of(int number) => new(number & Mask, (number >> Bits) & Mask, (number >> (2 * Bits)) & Mask, number >> (3 * Bits));

    public int Number => Duplicates | (Restarts << Bits) | (Ticks << (2 * Bits)) | (Reconfigurations << (3 * Bits));
}
