namespace Gossip.Paxos;

/// <summary>
/// Opens epochs on their voters: the last step of a <see cref="VoterChange"/>, and its repair for voters that missed it. Pure (no I/O or clocks).
/// </summary>
internal sealed class InstallPhase(ProposerState state, ProposerOutbox outbox, PreparePhase prepare)
{
    /// <summary>The latest of the earlier epochs in which voters of the current one still are, or null.</summary>
    private (RegisterId Register, Configuration Configuration)? _earlierEpoch;
    private Guid _bootstrapList;

    /// <summary>The last epoch that this proposer opened.</summary>
    public RegisterId Opened { get; private set; }

    /// <summary>The chosen value with which the next epoch is being opened, or null.</summary>
    public RegisterValue? Value => state.Phase == ProposerPhase.Installing ? state.Value!.OpenNextEpoch() : null;

    public void OnEpochChanged()
    {
        _earlierEpoch = null;
        if (state.Register.Epoch == 0)
        {
            _bootstrapList = state.Register.Id;
        }
    }

    public void Begin()
    {
        state.Enter(ProposerPhase.Installing);
        state.Votes.Begin(state.Value!.NextConfiguration!);
        Send(state.Votes.Missing);
    }

    public void Send(IEnumerable<AcceptorId> acceptors)
    {
        var opening = state.Value!.OpenNextEpoch();
        foreach (var acceptor in acceptors)
        {
            outbox.Requests.Add(new InstallRequest(Ballot.None, opening) { Register = opening.GetRegisterId(default), To = acceptor, Tag = state.Tag });
        }

        state.ScheduleResend();
    }

    /// <summary>Counts a voter that has entered the next epoch. Once a majority has, returns the first value of that epoch.</summary>
    public RegisterValue? OnInstalled(AcceptorId from)
    {
        state.Votes.Agree(from);
        if (!state.Votes.IsWon)
        {
            return null;
        }

        // The outgoing voters are notified last. Until the next epoch is open, they may be needed to open it again.
        Send(state.Configuration!.Acceptors.Where(acceptor => state.Register.Epoch > 0 && !state.Value!.NextConfiguration!.Contains(acceptor)));
        var opening = state.Value!.OpenNextEpoch();
        Opened = opening.GetRegisterId(default);
        return opening;
    }

    /// <summary>
    /// Handles a voter that has not been installed in this epoch. The install request may carry any value of the epoch: the first value, or a later one
    /// together with its ballot. That is safe, because it has the same effect as a delayed accept request.
    /// </summary>
    public void OnAbsent(NoAcceptorReply absent)
    {
        if (state.Phase == ProposerPhase.Installing || state.Register.Epoch == 0)
        {
            return;
        }

        var isFromVoter = state.Configuration!.Contains(absent.To) && absent.From.Node == absent.To.Node;
        if (!isFromVoter)
        {
            return;
        }

        if (state.Chosen is { } chosen && chosen.Value.Configuration.Equals(state.Configuration))
        {
            state.Send(absent.To, new InstallRequest(chosen.Ballot, chosen.Value));
        }
        else if (state.Phase == ProposerPhase.Preparing && prepare.Promises.Count > 0)
        {
            var (accepted, value, _) = prepare.Promises.First().Value;
            state.Send(absent.To, new InstallRequest(accepted, value));
        }
        else if (IsEarlier(absent.Register) && absent.Configuration is { } earlier && IsLatestReported(earlier))
        {
            _earlierEpoch = (absent.Register, earlier);
        }
    }

    /// <summary>
    /// Returns to an earlier, sealed epoch in order to open the next one again. This is needed if the sealing proposer died before it had installed enough
    /// new acceptors, and those that it did install are gone. A majority of the old acceptors still has the sealed value.
    /// </summary>
    public bool TryReturnToSealedEpoch()
    {
        if (prepare.Promises.Count > 0 || _earlierEpoch is not { } earlier)
        {
            return false;
        }

        ReturnTo(earlier.Register, earlier.Configuration);
        return true;
    }

    public void ReturnTo(RegisterId register, Configuration configuration)
    {
        state.Register = register;
        state.Configuration = configuration;
        state.Chosen = null;
        _earlierEpoch = null;
    }

    private bool IsEarlier(RegisterId register)
    {
        var isOwnBootstrap = register.Epoch == 0 && register.Id == _bootstrapList;
        return isOwnBootstrap || (register.Id == state.Register.Id && register.Epoch < state.Register.Epoch);
    }

    private bool IsLatestReported(Configuration earlier) => _earlierEpoch is not { } known || earlier.Epoch >= known.Configuration.Epoch;
}
