using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Gives the node a register when it has none, or has lost one. It owns the <see cref="Bootstrapper"/>, and the copies from which a successor can start.
/// Pure (no I/O or clocks).
/// </summary>
/// <remarks>
/// Three searches for copies can run at once: for a successor, for an operator (<see cref="ReplicaSurvey"/>), and as a precaution
/// (<see cref="ReplicaRescue"/>).
/// </remarks>
internal sealed class RegisterRecovery
{
    private readonly PaxosContext _context;
    private readonly EpochFollower _follower;
    private readonly ReplicaSurvey _survey;

    public RegisterRecovery(PaxosContext context, EpochFollower follower)
    {
        _context = context;
        _follower = follower;
        LocalCopy = new LocalCopy(context);
        Rescue = new ReplicaRescue(context, LocalCopy);
        Bootstrapper = new Bootstrapper(context, follower, LocalCopy);
        _survey = new ReplicaSurvey(context, LocalCopy);
    }

    public Bootstrapper Bootstrapper { get; }

    public LocalCopy LocalCopy { get; }

    public ReplicaRescue Rescue { get; }

    public bool NeedsPeriodicCheck => Bootstrapper.NeedsPeriodicCheck || _survey.Search is not null || Rescue.IsActive;

    public void BeginSurvey(Instant now, Ticket ticket) => _survey.Begin(now, ticket);

    public void OnPeers(Instant now)
    {
        Bootstrapper.CheckForLoss(now);
        if (Bootstrapper.NeedsRegister || Rescue.MustBegin)
        {
            _context.CheckBy(now);
        }
    }

    /// <summary>Checks whether the register is lost, and continues the survey and the rescue of its copies.</summary>
    public void Check(Instant now, bool isStopping)
    {
        Bootstrapper.CheckForLoss(now);
        _survey.Check(now);
        Rescue.Check(now, isStopping);
    }

    /// <summary>Handles a member's description of its copy.</summary>
    public void OnCopy(Instant now, RegisterCopy copy)
    {
        _context.Listing?.Consent.OnReply(copy);
        foreach (var search in new[] { Bootstrapper.Search, _survey.Search, Rescue.Search })
        {
            if (search is null || !search.OnReply(copy))
            {
                continue;
            }

            // The member may know a later epoch, which still has its majority.
            if (search.Incarnation == _context.HistoryId.Incarnation && copy.Configuration is { } configuration)
            {
                _follower.Follow(now, _context.HistoryId, configuration, _context.Peers.GetValueOrDefault(copy.From.Node));
            }
        }

        _context.CheckBy(now);
    }

    /// <inheritdoc cref="RegisterCopySearch.OnProgress"/>
    public void OnTransferProgress(Instant now)
    {
        Bootstrapper.Search?.OnProgress(now);
        _survey.Search?.OnProgress(now);
        Rescue.Search?.OnProgress(now);
    }

    /// <summary>Abandons the recovery and the survey of the register that the node is about to leave.</summary>
    public void OnSwitching()
    {
        var reason = $"the {_context.Setup.Name} was recovered in the meantime. Try again";
        Bootstrapper.Reset(reason);
        _survey.End(reason);
    }
}
