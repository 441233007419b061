using System.Collections.Immutable;

namespace Gossip.Agreement;

/// <content>
/// Changes the voters by moving to the next epoch, in three steps. Stage: the new acceptors receive the current value. Seal: a round commits a value that
/// names the next voters and ends the current epoch. Install: the sealed value opens the next epoch on those voters.
/// </content>
internal sealed partial class Proposer
{
    private readonly HashSet<AcceptorId> _staged = [];
    private ImmutableArray<AcceptorId> _nextVoters = [];
    private (RegisterId Register, Configuration Configuration)? _earlierEpoch;
    private Guid _bootstrapList;
    private RegisterId _openedEpoch;
    private ulong _stageTag;
    private long _stageDeadline = long.MaxValue;
    private long _stageResendAt = long.MaxValue;

    public bool IsReconfiguring => !_nextVoters.IsEmpty;

    /// <summary>The voters of the next epoch. Empty when no change is planned.</summary>
    public ImmutableArray<AcceptorId> NextVoters => _nextVoters;

    /// <summary>
    /// Whether the epoch can be sealed: all new acceptors have the value, and a majority of the next voters is present. When the register is being created,
    /// its value is empty, so only the majority is required.
    /// </summary>
    private bool IsSealDue => !_nextVoters.IsEmpty
        && (!_newLineage.IsNone || _nextVoters.All(voter => _staged.Contains(voter) || _configuration!.Contains(voter)))
        && _nextVoters.Count(_staged.Contains) > _nextVoters.Length / 2;

    private bool IsSealing => _phase == Phase.Installing || (_phase == Phase.Accepting && _proposed?.NextConfiguration is not null);

    /// <summary>The chosen value with which the next epoch is being opened, or null.</summary>
    public RegisterValue? OpeningValue => _phase == Phase.Installing ? _value!.OpenNextEpoch() : null;

    /// <summary>
    /// Starts a change of the voters, replacing any earlier change that has not reached the seal step. Returns false if this proposer is not the coordinator,
    /// has no chosen value, is sealing the epoch, or is already making this change. Also returns false for an invalid number of voters.
    /// </summary>
    public bool TryReconfigure(long now, ImmutableArray<AcceptorId> voters)
    {
        _now = now;
        if (_phase is not (Phase.Leading or Phase.Accepting) || IsSealing || _nextVoters.AsSpan().SequenceEqual(voters.AsSpan()) || _chosen is null
            || voters.IsEmpty || voters.Length > Configuration.MaxAcceptors)
        {
            return false;
        }

        _nextVoters = voters;
        _stageTag = ++_lastTag;
        _stageDeadline = now + timing.StageTimeout.Ticks;
        _staged.Clear();
        SendStage();
        return true;
    }

    /// <summary>Sends or resends the value to the new acceptors that have not answered. A node that just joined may miss the first request.</summary>
    private void SendStage()
    {
        _stageResendAt = _now + timing.StageResendInterval.Ticks;
        if (_phase is not (Phase.Leading or Phase.Accepting) || IsSealing || _chosen is not { } chosen)
        {
            return;
        }

        foreach (var voter in _nextVoters.Where(voter => !_staged.Contains(voter)))
        {
            // A voter of this epoch already has the value. It is only asked whether it is present.
            AcceptorRequest request = _configuration!.Contains(voter)
                ? new Query(chosen.Value.Position, WantsDelta: false)
                : new Stage(chosen.Ballot, chosen.Value);
            Responses.OnRequest(voter, _now);
            outbox.Requests.Add(request with { Register = _register, To = voter, Tag = _stageTag });
        }
    }

    /// <summary>Cancels a change of the voters that has become unnecessary, unless the epoch is already being sealed.</summary>
    public void CancelReconfiguration()
    {
        if (_register.Epoch > 0 && !IsSealing)
        {
            _nextVoters = [];
            EndStaging();
        }
    }

    private void OnStaged(AcceptorId from)
    {
        if (_nextVoters.Contains(from))
        {
            _staged.Add(from);
            if (IsSealDue)
            {
                EndStaging();
                Advance();
            }
        }
    }

    /// <summary>Ends a change of the voters.</summary>
    /// <param name="succeeded">Whether the change succeeded. Null if another proposer has taken over the decision, which is not a failure.</param>
    private void EndReconfiguration(bool? succeeded)
    {
        if (IsReconfiguring && succeeded is { } result)
        {
            outbox.Reconfigured.Add((_nextVoters, result));
        }

        _nextVoters = [];
        (_newLineage, _successorContent, _storesNeeded) = (default, null, 0);
        EndStaging();
    }

    private void EndStaging() => (_stageDeadline, _stageResendAt) = (long.MaxValue, long.MaxValue);

    /// <summary>
    /// Handles a voter that has not been installed in this epoch. The install request may carry any value of the epoch: the first value, or a later one
    /// together with its ballot. That is safe, because it has the same effect as a delayed accept request.
    /// </summary>
    private void OnAbsent(Absent absent)
    {
        if (_phase == Phase.Installing || _register.Epoch == 0 || !_configuration!.Contains(absent.To) || absent.From.Node != absent.To.Node)
        {
            return;
        }

        if (_chosen is { } chosen && chosen.Value.Configuration.Equals(_configuration))
        {
            Send(absent.To, new Install(chosen.Ballot, chosen.Value));
        }
        else if (_phase == Phase.Preparing && _promises.Count > 0)
        {
            var (accepted, value, _) = _promises.First().Value;
            Send(absent.To, new Install(accepted, value));
        }
        else if (IsEarlier(absent.Register) && absent.Configuration is { } earlier && !(earlier.Epoch < _earlierEpoch?.Configuration.Epoch))
        {
            _earlierEpoch = (absent.Register, earlier);
        }
    }

    /// <summary>
    /// Handles a reply that says this epoch is over. An epoch that is over stays over, so even a late reply counts, if it comes from a voter of this epoch or
    /// the next. The bootstrap is the exception: only a reply to the latest request counts, because the slots of a bootstrap list do not identify stores.
    /// </summary>
    private void OnMoved(Moved moved)
    {
        var isTrusted = _register.Epoch == 0
            ? moved.Tag == _tag
            : moved.Register.Id == _register.Id
                && (_configuration!.HasVoterOn(moved.From.Node)
                    || _nextVoters.Any(voter => voter.Node == moved.From.Node)
                    || (_phase == Phase.Installing && _value!.NextConfiguration!.HasVoterOn(moved.From.Node)));
        if (isTrusted)
        {
            Follow(_now, moved.Register, moved.Configuration, null);
        }
    }

    private bool IsEarlier(RegisterId register) =>
        (register.Id == _register.Id && register.Epoch < _register.Epoch) || (register.Epoch == 0 && register.Id == _bootstrapList);

    /// <summary>
    /// Returns to an earlier, sealed epoch in order to open the next one again. This is needed if the sealing proposer died before it had installed enough
    /// new acceptors, and those that it did install are gone. A majority of the old acceptors still has the sealed value.
    /// </summary>
    private void ReturnToSealedEpoch()
    {
        (_register, _configuration) = _earlierEpoch!.Value;
        _earlierEpoch = null;
        _chosen = null;
        _held.Clear();
        BeginPrepare();
    }

    private void BeginInstall()
    {
        Enter(Phase.Installing);
        _votes.Begin(_value!.NextConfiguration!);
        SendInstall(_votes.Missing);
    }

    private void SendInstall(IEnumerable<AcceptorId> acceptors)
    {
        var opening = _value!.OpenNextEpoch();
        foreach (var acceptor in acceptors)
        {
            outbox.Requests.Add(new Install(Ballot.None, opening) { Register = opening.GetRegisterId(default), To = acceptor, Tag = _tag });
        }

        _resendAt = _now + timing.ResendInterval.Ticks;
    }

    private void OnInstalled(AcceptorId from)
    {
        _votes.Agree(from);
        if (!_votes.IsWon)
        {
            return;
        }

        // The outgoing voters are notified last. Until the next epoch is open, they may be needed to open it again.
        SendInstall(_configuration!.Acceptors.Where(acceptor => _register.Epoch > 0 && !_value!.NextConfiguration!.Contains(acceptor)));
        var opening = _value!.OpenNextEpoch();
        EndReconfiguration(succeeded: opening.Configuration.Equals(Configuration.Of(opening.Configuration.Epoch, _nextVoters)) ? true : null);
        StopProposing();
        _openedEpoch = opening.GetRegisterId(default);
        Follow(_now, _openedEpoch, opening.Configuration, opening);
        if (_phase == Phase.Idle)
        {
            BeginPrepare(); // stay the coordinator in the new epoch
        }
    }
}
