using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>Handles a change of the voters that is decided, but cannot be completed because none of the new voters is present. Pure.</summary>
/// <remarks>
/// The old voters will never decide again. While they count as a majority, no error names the missing voters, and every recovery is refused. So the nodes
/// follow the new epoch although it has not opened, and the old voters keep trying to open it.
/// </remarks>
internal sealed class StalledReconfiguration(PaxosContext context, EpochFollower follower)
{
    /// <summary>How long a change of the voters may take before a voter asks what has become of it.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    private Instant _askAt = Instant.Never;

    public bool NeedsPeriodicCheck => HoldsSealOfCurrentEpoch || HoldsUndecidedSeal;

    /// <summary>Whether this node's acceptor has accepted a change of the voters, and the node has not heard that it was decided.</summary>
    public bool HoldsUndecidedSeal =>
        context.Acceptor is { Value: { IsSealed: true, Configuration.Epoch: > 0 }, IsVoter: true } && context.Client.Register == context.Acceptor.Register;

    /// <summary>Whether this node's acceptor has the last value of the previous epoch, and has not heard that the current one has opened.</summary>
    private bool HoldsSealOfCurrentEpoch => context.Acceptor is { Value: { IsSealed: true, Configuration.Epoch: > 0 } held, IsVoter: true }
        && context.Client.Register == new RegisterId(held.HistoryId.Incarnation, held.Configuration.Epoch + 1);

    public void Check(Instant now)
    {
        SettleUndecidedSeal(now);
        if (context.Proposer.OpeningValue is { } opening)
        {
            FollowIfUnreachable(now, opening);
        }
        else if (HoldsSealOfCurrentEpoch && !HasPresentVoter(context.Configuration!))
        {
            // A new voter that returns without a copy does not know the old voters, so it could not open the epoch itself.
            context.Proposer.ReturnToSealedEpoch(now, context.Acceptor.Register, context.Acceptor.Value!.Configuration);
        }
    }

    /// <summary>
    /// Reads pass a change that only a minority has accepted. The next round could complete it much later, when its voters are gone. So a round is made now.
    /// </summary>
    private void SettleUndecidedSeal(Instant now)
    {
        _askAt = HoldsUndecidedSeal ? Instant.Min(_askAt, now + Patience) : Instant.Never;
        if (now >= _askAt && context.IsQuorate)
        {
            _askAt = now + Patience;
            context.Client.Change(now, CoordinatorTakeover.InternalTicket, default, _askAt);
        }
    }

    private void FollowIfUnreachable(Instant now, RegisterValue opening)
    {
        if (opening.HistoryId.Incarnation == context.HistoryId.Incarnation && !HasPresentVoter(opening.Configuration))
        {
            follower.Follow(now, opening.HistoryId, opening.Configuration, source: null);
        }
    }

    private bool HasPresentVoter(Configuration voters) =>
        voters.Acceptors.Any(voter => voter == context.Setup.Acceptor || context.AnnouncementOf(voter) is not null);
}
