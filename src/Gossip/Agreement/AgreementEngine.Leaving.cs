namespace Gossip.Agreement;

/// <content>Shuts the node down without leaving the register short of a majority of its voters.</content>
internal sealed partial class AgreementEngine
{
    private VoterShutdown? _shutdown;
    private (long Epoch, long Until) _staged;
    private long _shutdownDeadline;
    private long _votersExpectedUntil;

    /// <summary>Whether the node may stop: either the register keeps its majority without this node, or this node cannot be replaced as a voter.</summary>
    public bool MayStop { get; private set; }

    /// <summary>Whether a majority of the voters is present, which is required to replace a voter.</summary>
    private bool CanDecide => Configuration is { } configuration
        && configuration.Acceptors.Count(voter => voter == _setup.Acceptor || NoticeOf(voter) is not null) >= configuration.Majority;

    /// <summary>Whether another voter has withdrawn its offer to vote, for example because it is about to stop, and must be replaced.</summary>
    private bool HasVoterToReplace => Configuration?.Acceptors.Any(voter => NoticeOf(voter) is { OffersVote: false }) == true;

    /// <summary>Begins the shutdown. <see cref="MayStop"/> becomes true when the node may stop.</summary>
    public void BeginShutdown(long now)
    {
        _shutdown ??= new VoterShutdown(_setup.VoterTiming);
        _shutdownDeadline = now + _setup.VoterTiming.ShutdownTimeout.Ticks;
        ProcessOutput(now);
    }

    /// <summary>Cancels the shutdown, and offers to vote again.</summary>
    public void CancelShutdown(long now)
    {
        (_shutdown, MayStop) = (null, false);
        OfferVote(now, offers: true);
    }

    private void CheckShutdown(long now)
    {
        if (_shutdown is not { } shutdown || MayStop)
        {
            return;
        }

        var isNeeded = IsVoter ? now < _shutdownDeadline || CanDecide : IsBecomingVoter(now);
        MayStop = !isNeeded || !HasOtherCandidate(now, shutdown);
        if (!MayStop && !_voterSelection.IsLeaving)
        {
            // A voter with an in-memory store is always replaced, because its store ends with the process.
            var others = Configuration!.Acceptors.Where(voter => voter != _setup.Acceptor && _peers.GetValueOrDefault(voter.Node)?.IsPresent == true).ToList();
            var keepsVote = _setup.IsDurable && IsVoter ? shutdown.Update(now, _client.Register, Configuration.Majority, others, _outbox.Requests) : false;
            MayStop = keepsVote == true;
            _voterSelection.IsLeaving = keepsVote == false;
            _nextCheck = Math.Min(_nextCheck, _voterSelection.IsLeaving ? now : shutdown.NextDeadline);
        }
    }

    /// <summary>Whether this node is about to become a voter: it has received the register's value for the next epoch, and that epoch may still open.</summary>
    private bool IsBecomingVoter(long now) => now < Math.Min(_staged.Until, _shutdownDeadline) && Configuration?.Epoch <= _staged.Epoch;

    /// <summary>
    /// Whether another node that is not leaving could vote. While the answer is unknown, returns true for a short time. A node that has just joined may not
    /// have reported yet whether it votes. Voters that restarted together may not have found each other yet.
    /// </summary>
    private bool HasOtherCandidate(long now, VoterShutdown shutdown) => now < _votersExpectedUntil || _peers.Values.Any(peer => peer.IsPresent
        && (peer.Notice is { } notice ? notice.OffersVote && !shutdown.IsLeaving(new AcceptorId(peer.Id, notice.Store)) : now < _shutdownDeadline));

    /// <summary>Gets the notice that a voter's node announces by gossip. Returns null if the node is absent or has a different store.</summary>
    private AgreementNotice? NoticeOf(AcceptorId voter) =>
        _peers.GetValueOrDefault(voter.Node) is { IsPresent: true, Notice: { } notice } && notice.Store == voter.Store ? notice : null;
}
