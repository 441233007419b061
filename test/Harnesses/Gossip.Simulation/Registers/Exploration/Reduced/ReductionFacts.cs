using Gossip.Paxos;

namespace Gossip.Simulation.Registers;

/// <summary>The properties of a request that the reductions use.</summary>
internal readonly struct RequestFacts(SentRequest sent, int past, int probe, int spent)
{
    public int Proposer { get; } = sent.Proposer;

    public int Acceptor { get; } = sent.Acceptor;

    public Belonging Belongs { get; } = sent.Belongs;

    public bool IsSpent { get; } = sent.IsSpent;

    public bool IsProbe { get; } = sent.IsProbe;

    public bool IsPrepare { get; } = sent.Request is Prepare;

    public bool IsAccept { get; } = sent.Request is Accept;

    public bool IsInstall { get; } = sent.Request is InstallRequest;

    /// <summary>Whether it does not change later answers of the acceptor.</summary>
    public bool IsRead { get; } = sent.IsRead;

    /// <summary>Whether it proposes a value that ends the epoch.</summary>
    public bool IsSeal { get; } = sent.IsSeal;

    public Ballot Ballot { get; } = sent.Ballot;

    public long Epoch { get; } = sent.Request.Register.Epoch;

    /// <summary>The number of the request that replaces this one when its phase has ended.</summary>
    public int Past { get; } = past;

    /// <summary>The number of the request that replaces this one when it can only report the end of its epoch.</summary>
    public int Probe { get; } = probe;

    /// <summary>The number of the request that replaces this one after its delivery.</summary>
    public int Spent { get; } = spent;
}

/// <summary>The properties of a proposer's state that the reductions use.</summary>
internal sealed class ProposerFacts
{
    public ProposerFacts(ExploredProposer part, int operations)
    {
        var proposer = part.Proposer;
        var phase = ProposerFields.Phase(proposer);
        IsPreparing = phase == ProposerPhase.Preparing;
        IsAccepting = phase == ProposerPhase.Accepting;
        IsInstalling = phase == ProposerPhase.Installing;
        IsIdle = phase == ProposerPhase.Idle;
        IsResting = phase is ProposerPhase.Idle or ProposerPhase.Leading;
        IsReconfiguring = proposer.IsReconfiguring;
        IsSealing = IsInstalling
            || (IsAccepting && ProposerFields.Proposed(proposer)!.NextConfiguration is not null)
            || (phase == ProposerPhase.Leading && ProposerFields.Value(proposer)!.NextConfiguration is not null);
        IsStaging = IsReconfiguring && !ProposerFields.IsSealDue(proposer);
        IsDone = IsResting && !IsReconfiguring && part.Asked == operations && proposer.WaitingCount == 0;
        Epoch = proposer.Register.Epoch;
        Ballot = ProposerFields.Ballot(proposer);
        var first = ProposerFields.FirstFutureBallot(proposer);
        Lowest = phase is ProposerPhase.Idle or ProposerPhase.Installing || first < Ballot ? first : Ballot;
    }

    public bool IsPreparing { get; }

    public bool IsAccepting { get; }

    public bool IsInstalling { get; }

    public bool IsIdle { get; }

    /// <summary>Whether the proposer waits for no votes.</summary>
    public bool IsResting { get; }

    public bool IsReconfiguring { get; }

    /// <summary>Whether it holds or has sent a value that ends the epoch.</summary>
    public bool IsSealing { get; }

    /// <summary>Whether it still waits for the voters of the next epoch. When enough of them are ready, further replies have no effect.</summary>
    public bool IsStaging { get; }

    /// <summary>Whether it takes no further steps by itself.</summary>
    public bool IsDone { get; }

    public long Epoch { get; }

    public Ballot Ballot { get; }

    /// <summary>The lowest ballot of its future messages.</summary>
    public Ballot Lowest { get; }
}

/// <summary>The properties of an acceptor's state that the reductions use.</summary>
internal readonly struct AcceptorFacts(ExploredAcceptor part)
{
    public long Epoch { get; } = part.Port.Acceptor.Register.Epoch;

    public Ballot Promised { get; } = part.Port.Acceptor.PromisedBallot;

    public bool IsSealed { get; } = part.Port.Acceptor.Value?.NextConfiguration is not null;
}
