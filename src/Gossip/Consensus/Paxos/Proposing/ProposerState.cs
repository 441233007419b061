using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>The state that the phases of a <see cref="Proposer"/> share.</summary>
internal sealed class ProposerState(ProposerTiming timing, ProposerOutbox outbox)
{
    private ulong _lastTag;

    /// <summary>The time of the current call to the proposer.</summary>
    public Instant Now { get; set; }

    public ProposerPhase Phase { get; private set; }

    /// <summary>The tag of the current phase's requests.</summary>
    public ulong Tag { get; private set; }

    public Instant PhaseBeganAt { get; private set; }

    public Instant ResendAt { get; set; } = Instant.Never;

    public RegisterId Register { get; set; }

    public Configuration? Configuration { get; set; }

    public Ballot Ballot { get; set; }

    /// <summary>The value that the next round builds on.</summary>
    public RegisterValue? Value { get; set; }

    /// <summary>The last value that this proposer saw chosen, and the ballot in which it was chosen.</summary>
    public (RegisterValue Value, Ballot Ballot)? Chosen { get; set; }

    public VoteTally Votes { get; } = new();

    public AcceptorResponses Responses { get; } = new();

    public AcceptorLagTracker AcceptorLagTracker { get; } = new();

    public ulong TakeTag() => ++_lastTag;

    /// <summary>Starts a phase. Replies to requests of earlier phases are ignored from then on.</summary>
    public void Enter(ProposerPhase phase)
    {
        Phase = phase;
        PhaseBeganAt = Now;
        Tag = TakeTag();
    }

    /// <summary>Ends a phase that has won its majority. The proposer is the coordinator, and has nothing to resend.</summary>
    public void Lead()
    {
        Phase = ProposerPhase.Leading;
        ResendAt = Instant.Never;
    }

    /// <summary>Stops proposing. A running round may still be decided.</summary>
    public void StopProposing()
    {
        AcceptorLagTracker.Reset();
        Enter(ProposerPhase.Idle);
        ResendAt = Instant.Never;
    }

    /// <summary>The interval doubles within a phase, except in a bootstrap, whose nodes miss requests while they start.</summary>
    public void ScheduleResend()
    {
        var waited = Register.Epoch == 0 ? TimeSpan.Zero : Now - PhaseBeganAt;
        ResendAt = Now + TimeSpan.Min(timing.ResendInterval + waited, timing.ResendIntervalMax);
    }

    public void ResendSoon() => ResendAt = Instant.Min(ResendAt, Now + timing.ResendInterval);

    /// <summary>Sends a request in the current epoch. Its tag is that of the current phase, unless another is given.</summary>
    public void Send(AcceptorId to, AcceptorRequest request, ulong? tag = null)
    {
        Responses.OnRequest(to, Now);
        outbox.Requests.Add(request with { Register = Register, To = to, Tag = tag ?? Tag });
    }
}

internal enum ProposerPhase
{
    /// <summary>The proposer has no promise from a majority.</summary>
    Idle,

    /// <summary>The proposer is requesting promises (phase 1).</summary>
    Preparing,

    /// <summary>The proposer is the coordinator, and can start the next round at once.</summary>
    Leading,

    /// <summary>A round is in progress (phase 2).</summary>
    Accepting,

    /// <summary>The epoch is sealed (closed to further changes), and the proposer is opening the next one on the new voters.</summary>
    Installing,
}
