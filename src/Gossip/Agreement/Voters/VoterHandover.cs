namespace Gossip.Agreement;

/// <summary>Shuts the node down without leaving the register short of a majority of its voters, or of its last copy. Pure (no I/O or clocks).</summary>
internal sealed class VoterHandover(AgreementContext context, CopyRescue rescue)
{
    private ShutdownQuorumCheck? _shutdown;
    private (long Epoch, long Until) _staged;
    private long _shutdownDeadline;
    private long _votersExpectedUntil;

    public bool HasBegun => _shutdown is not null;

    /// <summary>Whether the node may stop: either the register keeps its majority without this node, or this node cannot be replaced as a voter.</summary>
    public bool MayStop { get; private set; }

    /// <summary>Whether another voter has withdrawn its offer to vote, for example because it is about to stop, and must be replaced.</summary>
    public bool HasVoterToReplace => context.Configuration?.Acceptors.Any(voter => context.NoticeOf(voter) is { OffersVote: false }) == true;

    public void OnStarted(long now) => _votersExpectedUntil = context.IsVoter ? now + context.Setup.VoterTiming.ShutdownTimeout.Ticks : now;

    /// <summary>Records that this node has received the register's value in order to vote in the epoch after <paramref name="epoch"/>.</summary>
    public void OnStaged(long now, long epoch) => _staged = (epoch, now + context.Setup.ProposerTiming.StageTimeout.Ticks);

    public void OnReply(long now, AcceptorReply reply) => _shutdown?.OnReply(now, reply);

    public void Begin(long now)
    {
        _shutdown ??= new ShutdownQuorumCheck(context.Setup.VoterTiming);
        _shutdownDeadline = now + context.Setup.VoterTiming.ShutdownTimeout.Ticks;
        context.CheckBy(rescue.HoldsUpStop ? now : long.MaxValue);
    }

    public void Cancel() => (_shutdown, MayStop) = (null, false);

    public void Update(long now)
    {
        if (_shutdown is not { } shutdown || MayStop)
        {
            return;
        }

        var isNeeded = context.IsVoter ? now < _shutdownDeadline || context.IsMajorityPresent : IsBecomingVoter(now);
        var mayGiveUpVote = !isNeeded || !HasOtherCandidate(now, shutdown);
        MayStop = mayGiveUpVote && !rescue.HoldsUpStop;
        if (!mayGiveUpVote && !context.Selection.IsLeaving)
        {
            // A voter with an in-memory store is always replaced, because its store ends with the process.
            var voters = context.Configuration!;
            var others = voters.Acceptors.Where(voter => voter != context.Setup.Acceptor && context.Peers.GetValueOrDefault(voter.Node)?.IsPresent == true);
            if (others.Any(voter => context.Peers[voter.Node].Notice is null))
            {
                shutdown.OnOpening(now);
            }

            var keepsVote = context.Setup.IsDurable && context.IsVoter
                ? shutdown.Update(now, context.Client.Register, voters.Majority, [.. others], context.Outbox.Requests)
                : false;
            MayStop = keepsVote == true;
            context.Selection.IsLeaving = keepsVote == false;
            context.CheckBy(context.Selection.IsLeaving ? now : shutdown.NextDeadline);
        }
    }

    /// <summary>Whether this node is about to become a voter: it has received the register's value for the next epoch, and that epoch may still open.</summary>
    private bool IsBecomingVoter(long now) => now < Math.Min(_staged.Until, _shutdownDeadline) && context.Configuration?.Epoch <= _staged.Epoch;

    /// <summary>
    /// Whether another node that is not leaving could vote. While the answer is unknown, returns true for a short time. A node that has just joined may not
    /// have reported yet whether it votes. Voters that restarted together may not have found each other yet.
    /// </summary>
    private bool HasOtherCandidate(long now, ShutdownQuorumCheck shutdown) => now < _votersExpectedUntil || context.Peers.Values.Any(peer => peer.IsPresent
        && (peer.Notice is { } notice ? notice.OffersVote && !shutdown.IsLeaving(new AcceptorId(peer.Id, notice.ReplicaId)) : now < _shutdownDeadline));
}
