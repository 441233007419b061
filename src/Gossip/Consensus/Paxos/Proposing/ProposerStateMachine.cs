using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Moves a proposer from one <see cref="ProposerPhase"/> to the next: on new work, on a majority, on a rejection and on a timeout.
/// Pure (no I/O or clocks).
/// </summary>
/// <remarks>
/// <list type="bullet">
/// <item><c>Idle</c> → <c>Preparing</c>: work is waiting, and the backoff has ended.</item>
/// <item><c>Preparing</c> → <c>Leading</c>: a majority promises.</item>
/// <item><c>Preparing</c> → <c>Preparing</c>, with a new ballot: a proposer that this one or its client cannot reach has a higher ballot, or the
/// epoch must be opened again.</item>
/// <item><c>Leading</c> → <c>Accepting</c>: there is something to decide.</item>
/// <item><c>Leading</c> → <c>Idle</c>: another proposer has replaced a large value, or a bootstrap needs more promises.</item>
/// <item><c>Accepting</c> → <c>Leading</c>, or <c>Installing</c> if the value seals the epoch: a majority accepts.</item>
/// <item><c>Preparing</c>, <c>Accepting</c> → <c>Idle</c>, with a backoff: an acceptor rejects the ballot, and the others give no majority in time.</item>
/// <item><c>Preparing</c>, <c>Accepting</c> → <c>Idle</c>: a timeout finds no work left.</item>
/// <item><c>Installing</c> → <c>Preparing</c>: a majority of the next voters enters the epoch.</item>
/// <item>Any phase → <c>Idle</c>: the proposer learns of a later epoch, or of another register.</item>
/// </list>
/// Any other timeout resends the unanswered requests.
/// </remarks>
internal sealed class ProposerStateMachine(
    ProposerState state,
    PreparePhase prepare,
    AcceptPhase accept,
    InstallPhase install,
    ChangeQueue queue,
    VoterChange voterChange,
    RivalProposers rivals,
    IRegisterMaintenance? maintenance)
{
    /// <summary>Twice the longest supported round trip.</summary>
    private static readonly TimeSpan RecentBid = TimeSpan.FromMilliseconds(600);

    /// <summary>The nodes that were reported unreachable since the last prepare began.</summary>
    private readonly HashSet<NodeId> _unreachable = [];
    private bool _isRoundHeld;
    private bool _isRoundDue;

    /// <summary>Whether there is work that needs the acceptors' promises: queued changes, or a change of the voters.</summary>
    public bool HasPendingWork => queue.Waiting.Count > 0 || voterChange.IsPlanned;

    public bool NeedsPrepare => state.Phase == ProposerPhase.Idle && HasPendingWork;

    /// <summary>Starts the phase that is due: prepare if the proposer has no promises, and accept if it is the coordinator.</summary>
    public void Advance()
    {
        if (NeedsPrepare && state.Now >= rivals.NotBefore)
        {
            BeginPrepare();
        }

        _isRoundDue = state.Phase == ProposerPhase.Leading && _isRoundHeld;
        if (state.Phase == ProposerPhase.Leading && !_isRoundHeld)
        {
            BeginAccept();
        }
    }

    /// <summary>Handles a reply to a request of the current phase.</summary>
    public void OnReply(AcceptorReply reply)
    {
        switch (reply)
        {
            case Promise promise when state.Phase == ProposerPhase.Preparing:
                if (prepare.OnPromise(promise) is var (highestAccepted, metadata))
                {
                    OnPrepared(highestAccepted, metadata);
                }

                break;
            case Accepted accepted when state.Phase == ProposerPhase.Accepting && accepted.Ballot == state.Ballot:
                if (accept.OnAccepted(reply.From))
                {
                    OnChosen();
                }

                break;
            case Rejected rejected when state.Phase is ProposerPhase.Preparing or ProposerPhase.Accepting:
                OnRejected(rejected);
                break;
            case InstallReply when state.Phase == ProposerPhase.Installing:
                if (install.OnInstalled(reply.From) is { } opening)
                {
                    OnOpened(opening);
                }

                break;

            // A voter that had missed the start of the epoch has entered it, and can vote now.
            case InstallReply when state.Phase == ProposerPhase.Preparing && state.Votes.Missing.Contains(reply.From):
                prepare.Send([reply.From]);
                break;
            case InstallReply when state.Phase == ProposerPhase.Accepting && state.Votes.Missing.Contains(reply.From):
                accept.Send([reply.From]);
                break;
        }
    }

    /// <summary>Handles requests that were not answered in time: resends them, or gives the ballot up.</summary>
    public void OnTimeout()
    {
        switch (state.Phase)
        {
            case ProposerPhase.Preparing when !HasPendingWork:
            case ProposerPhase.Accepting when queue.Count == 0 && !voterChange.IsPlanned && maintenance is null:
                state.StopProposing(); // nothing is pending; the next change prepares again, and completes any unfinished round
                break;
            case ProposerPhase.Preparing or ProposerPhase.Accepting when state.Votes.HasRejections:
                StepDown(); // the other acceptors may be down, so only a higher ballot helps
                break;
            case ProposerPhase.Preparing when install.TryReturnToSealedEpoch():
                accept.OnEpochChanged();
                BeginPrepare();
                break;
            case ProposerPhase.Preparing:
                prepare.Send(state.Votes.Missing);
                break;
            case ProposerPhase.Accepting:
                accept.Send(state.Votes.Missing);
                state.ScheduleResend();
                break;
            case ProposerPhase.Installing:
                install.Send(state.Votes.Missing);
                break;
            case ProposerPhase.Leading when !voterChange.NewHistoryId.IsNone && !voterChange.IsSealDue:
                voterChange.StageFirstVoters();
                break;
            default:
                state.ResendAt = Instant.Never;
                break;
        }
    }

    public void OnUnreachable(NodeId node)
    {
        if (state.Phase is ProposerPhase.Preparing or ProposerPhase.Accepting)
        {
            _unreachable.Add(node);
            HandleRejection();
            Advance();
        }
    }

    /// <summary>Abandons the current ballot for a later epoch, or for a different register.</summary>
    public void Follow(RegisterId register, Configuration configuration, RegisterValue? opening)
    {
        if (state.Configuration is not null && register.Id == state.Register.Id && register.Epoch <= state.Register.Epoch)
        {
            return;
        }

        if (state.Phase == ProposerPhase.Installing && register == state.Value!.OpenNextEpoch().GetRegisterId(default))
        {
            return; // this proposer is opening the epoch itself, and continues once a majority has entered it
        }

        queue.Requeue();
        if (state.Register.Epoch > 0 && register.Id != state.Register.Id)
        {
            queue.RedirectClients(default); // the clients of the queued changes may still be using the previous register
        }

        state.Register = register;
        state.Configuration = configuration;
        state.Chosen = null;
        if (opening is not null)
        {
            state.Chosen = (opening, Ballot.None);
            state.Value = opening;
        }

        accept.OnEpochChanged();
        install.OnEpochChanged();
        voterChange.End(VoterChangeResult.Superseded);
        state.StopProposing();
        Advance();
    }

    /// <summary>Lets an idle proposer prepare in an epoch that is over. A majority of its voters has the value that opens the next one.</summary>
    public void ReturnToSealedEpoch(RegisterId register, Configuration configuration)
    {
        if (state.Phase == ProposerPhase.Idle && state.Now >= rivals.NotBefore)
        {
            install.ReturnTo(register, configuration);
            accept.OnEpochChanged();
            BeginPrepare();
        }
    }

    public void HoldRound() => _isRoundHeld = true;

    public void ReleaseRound()
    {
        _isRoundHeld = false;
        if (_isRoundDue)
        {
            _isRoundDue = false;
            Advance();
        }
    }

    private void BeginPrepare()
    {
        _unreachable.Clear();
        prepare.Begin(rivals.TakeBallot(), voterChange.ReplicasNeeded);
    }

    /// <summary>Makes this proposer the coordinator, after enough acceptors have promised.</summary>
    private void OnPrepared(Ballot highestAccepted, RoundMetadata? metadata)
    {
        rivals.OnElected();
        accept.OnPrepared(prepare);
        state.Lead();
        if (state.Value!.State.IsLarge && state.Register.Epoch > 0)
        {
            prepare.Forget(); // the promised values would stay in memory for as long as this proposer leads
        }

        // The maintenance timers keep running if this proposer opened the epoch itself, and no round has run in it since.
        var stayedCoordinator = highestAccepted == Ballot.None && state.Register == install.Opened;
        if (maintenance is not null && !stayedCoordinator)
        {
            maintenance.OnBecameCoordinator(state.Now, metadata);
            foreach (var submission in queue.Waiting)
            {
                maintenance.OnChangeReceived(state.Now, submission.Change);
            }
        }

        BeginAccept();
    }

    private void BeginAccept() => accept.Begin(voterChange.ReplicasNeeded);

    private void OnChosen()
    {
        accept.Commit();
        state.Lead();
        if (state.Value!.IsSealed)
        {
            install.Begin();
        }
        else
        {
            Advance();
        }
    }

    private void OnOpened(RegisterValue opening)
    {
        var hasPlannedVoters = opening.Configuration.Equals(Configuration.Of(opening.Configuration.Epoch, voterChange.NextVoters));
        voterChange.End(hasPlannedVoters ? VoterChangeResult.Succeeded : VoterChangeResult.Superseded);
        state.StopProposing();
        Follow(install.Opened, opening.Configuration, opening);
        if (state.Phase == ProposerPhase.Idle)
        {
            BeginPrepare(); // stay the coordinator in the new epoch
        }
    }

    private void OnRejected(Rejected rejected)
    {
        if (rejected.Ballot != state.Ballot || rejected.Promised <= state.Ballot)
        {
            return;
        }

        rivals.OnOutbid(rejected.Promised);
        state.Votes.Refuse(rejected.From);
        HandleRejection();
    }

    /// <summary>
    /// Decides how to react when an acceptor has rejected the ballot. In phase 1, the proposer outbids an unreachable rival at once, because yielding would
    /// leave no coordinator. Otherwise it yields if its ballot cannot win a majority, or if all acceptors that have not answered are unreachable.
    /// </summary>
    private void HandleRejection()
    {
        if (!state.Votes.HasRejections)
        {
            return;
        }

        // A bid that has waited out an outage knows nothing about the rival's links of today.
        var isRecentBid = state.Phase == ProposerPhase.Preparing && state.Now - state.PhaseBeganAt < RecentBid;
        if (isRecentBid && (_unreachable.Contains(rivals.Rival.Id) || rivals.TryBidAgain()))
        {
            BeginPrepare();
        }
        else if (state.Votes.IsLost || state.Votes.Missing.All(acceptor => _unreachable.Contains(acceptor.Node)))
        {
            StepDown();
        }
    }

    /// <summary>Steps down in favour of the proposer with the higher ballot.</summary>
    private void StepDown()
    {
        rivals.Yield(state.Now);
        state.StopProposing();
        queue.RedirectClients(rivals.Leader);
        voterChange.End(VoterChangeResult.Superseded);
    }
}
