using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>Shuts the node down without leaving the register short of a majority of its voters, or of its last copy. Pure (no I/O or clocks).</summary>
/// <remarks>
/// A node without a vote, or whose vote no other node can take, stops once its copy is safe (<see cref="ReplicaRescue"/>). A voter with a data directory stops
/// as a voter if a majority stays (<see cref="ShutdownQuorumCheck"/>). Any other voter asks to be replaced, and waits. If that would leave fewer than
/// <see cref="VoterSelection.GetMinVoters"/>, it stops as a voter too.
/// </remarks>
internal sealed class VoterHandover(PaxosContext context, ReplicaRescue rescue)
{
    private ShutdownQuorumCheck _quorumCheck = new(context.Setup.VoterTiming);
    private Phase _phase;
    private (long Epoch, Instant Until) _staged;
    private Instant _shutdownDeadline;
    private Instant _votersExpectedUntil;

    private enum Phase
    {
        Running,

        /// <summary>The node waits until a majority is known to stay, or until another node has taken over its vote or its copy.</summary>
        Stopping,
        ReadyToStop,
    }

    public bool HasBegun => _phase != Phase.Running;

    /// <summary>Whether the node may stop: either the register keeps its majority without this node, or this node cannot be replaced as a voter.</summary>
    public bool MayStop => _phase == Phase.ReadyToStop;

    public void OnStarted(Instant now) => _votersExpectedUntil = context.IsVoter ? now + context.Setup.VoterTiming.ShutdownTimeout : now;

    /// <summary>Records that this node has received the register's value in order to vote in the epoch after <paramref name="epoch"/>.</summary>
    public void OnStaged(Instant now, long epoch) => _staged = (epoch, now + context.Setup.ProposerTiming.StageTimeout);

    public void OnReply(Instant now, AcceptorReply reply)
    {
        if (HasBegun)
        {
            _quorumCheck.OnReply(now, reply);
        }
    }

    public void Begin(Instant now)
    {
        if (_phase == Phase.Running)
        {
            _phase = Phase.Stopping;
        }

        _shutdownDeadline = now + context.Setup.VoterTiming.ShutdownTimeout;
        if (rescue.HoldsUpStop)
        {
            context.CheckBy(now);
        }
    }

    public void Cancel()
    {
        _phase = Phase.Running;
        _quorumCheck = new ShutdownQuorumCheck(context.Setup.VoterTiming);
    }

    public void Update(Instant now)
    {
        if (_phase != Phase.Stopping)
        {
            return;
        }

        var hasVoteToHandOver = IsVoteNeeded(now) && HasOtherCandidate(now);
        if (!hasVoteToHandOver && !rescue.HoldsUpStop)
        {
            _phase = Phase.ReadyToStop;
        }
        else if (hasVoteToHandOver && !context.Selection.IsLeaving)
        {
            KeepOrWithdrawVote(now);
        }
        else if (hasVoteToHandOver && MustStayVoter(now))
        {
            _phase = Phase.ReadyToStop;
        }
    }

    private void KeepOrWithdrawVote(Instant now)
    {
        switch (MayStopAsVoter(now))
        {
            case true:
                _phase = Phase.ReadyToStop;
                context.CheckBy(_quorumCheck.NextDeadline);
                break;
            case false when MustStayVoter(now):
                _phase = Phase.ReadyToStop;
                break;
            case false:
                context.Selection.IsLeaving = true; // makes the coordinator replace this voter
                context.CheckBy(now);
                break;
            case null:
                context.CheckBy(_quorumCheck.NextDeadline);
                break;
        }
    }

    /// <summary>Whether this node may stop without being replaced. Null until the other voters have answered.</summary>
    private bool? MayStopAsVoter(Instant now)
    {
        var voters = context.Configuration!;
        var others = voters.Acceptors.Where(voter => voter != context.Setup.Acceptor && context.IsPeerPresent(voter.Node)).ToList();
        if (others.Exists(voter => context.Peers[voter.Node].Announcement is null))
        {
            _quorumCheck.OnOpening(now);
        }

        // A voter without a data directory is always replaced, because its votes end with the process.
        if (!context.Setup.IsDurable || !context.IsVoter)
        {
            return false;
        }

        return _quorumCheck.Update(now, context.Client.Register, voters.Majority, others, context.Outbox.Requests);
    }

    /// <summary>Whether the nodes that stay cannot form a majority of the minimum of voters without this one.</summary>
    private bool MustStayVoter(Instant now)
    {
        var voters = context.Configuration!;
        var minimum = Math.Min(context.Selection.GetMinVoters(voters, context.Peers), voters.Acceptors.Length);
        if (minimum <= 1 || !context.IsVoter)
        {
            return false;
        }

        var staying = context.Peers.Values.Where(peer => MayBeCandidate(now, peer) && peer.Announcement is not { IsStopping: true }).ToList();
        var hasSpare = voters.Acceptors.Length > minimum || staying.Exists(peer => !voters.HasVoterOn(peer.Id));
        return !hasSpare || staying.Count <= minimum / 2;
    }

    private bool IsVoteNeeded(Instant now)
    {
        if (!context.IsVoter)
        {
            return IsBecomingVoter(now);
        }

        // Only a majority can replace a voter. A missing majority has until the deadline to return.
        return now < _shutdownDeadline || context.IsMajorityPresent;
    }

    /// <summary>Whether this node is about to become a voter: it has received the register's value for the next epoch, and that epoch may still open.</summary>
    private bool IsBecomingVoter(Instant now) => now < Instant.Min(_staged.Until, _shutdownDeadline) && context.Configuration?.Epoch <= _staged.Epoch;

    /// <summary>
    /// Whether another node that is not leaving could vote. While the answer is unknown, returns true for a short time. A node that has just joined may not
    /// have reported yet whether it votes. Voters that restarted together may not have found each other yet.
    /// </summary>
    private bool HasOtherCandidate(Instant now) => now < _votersExpectedUntil || context.Peers.Values.Any(peer => MayBeCandidate(now, peer));

    private bool MayBeCandidate(Instant now, PaxosPeer peer) => peer switch
    {
        { IsPresent: false } => false,
        { Announcement.IsDurable: false } when context.Setup.IsDurable => false,
        { Announcement: { } announcement } => announcement.OffersVote && !_quorumCheck.IsLeaving(new AcceptorId(peer.Id, announcement.ReplicaId)),
        _ => now < _shutdownDeadline,
    };
}
