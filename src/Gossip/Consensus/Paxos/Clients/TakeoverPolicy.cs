using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Decides for a whole node whether its late changes wait, follow another coordinator, or ask a voter to take over. Pure (no I/O or clocks).
/// </summary>
/// <remarks>
/// A change without progress becomes overdue. All overdue changes then go to one voter that answers the <see cref="VoterPoll"/>. They first wait for
/// <see cref="ClientTiming.Patience"/> if this node's own links may be the trouble: it hears no majority, has only just heard one again, or sees the
/// coordinator work for others. They also wait for a coordinator that still answers, because overloaded voters gain nothing from a takeover.
/// </remarks>
internal sealed class TakeoverPolicy(
    NodeId self, ClientEpoch epoch, PendingChanges changes, CoordinatorTracker coordinator, ChangeSender sender, VoterPoll poll, ClientTiming timing)
{
    /// <summary>A poll lasts at least one part in so many of a change's timeout. A poll that begins in time has half of it.</summary>
    private const int PartsOfPoll = 3;

    private Instant _nextInquiry;

    public Instant NextDeadline => poll.IsRunning ? poll.NextDeadline : FindPollTime();

    /// <summary>Polls the voters while a change is late, and decides about the overdue ones.</summary>
    public void Update(Instant now)
    {
        if (epoch.Configuration is not { } voters)
        {
            return;
        }

        var overdue = changes.All.Where(pending => pending.IsOverdue && pending.Deadline > now).ToList();
        if (overdue.Count > 0 || FindPollTime() <= now)
        {
            poll.Run(now, epoch.Register, voters);
        }
        else
        {
            poll.End(now, voters);
        }

        if (overdue.Count > 0)
        {
            Decide(now, overdue, voters);
        }
    }

    /// <summary>Handles a node that has decided a change. If it is a new coordinator, the overdue changes follow it.</summary>
    public void OnDecided(Instant now, NodeId from)
    {
        coordinator.OnAnswer(now, from);
        if (poll.IsRunning)
        {
            Follow(now, from);
        }
    }

    /// <summary>Resends the changes that a node has provably not got, and goes on waiting for those that make progress.</summary>
    public void OnHeartbeatReply(Instant now, NodeId from, HeartbeatReply reply)
    {
        var hasReturned = coordinator.OnReachable(from);
        poll.OnReply(now, from, reply);
        foreach (var pending in changes.All.Where(pending => pending.IsWaitingFor(from) && pending.Deadline > now))
        {
            if (hasReturned)
            {
                OnProgress(now, pending, now);
            }

            if (reply.Holds(pending.Id))
            {
                OnProgress(now, pending, now - reply.StalledFor);
            }
            else if (reply.HasOvertaken)
            {
                OnOvertaken(now, pending, reply);
            }
            else
            {
                ResendIfLost(now, pending, reply);
            }
        }

        Update(now);
    }

    /// <summary>
    /// Handles a node that cannot be reached, or of which a connection has ended. A healthy node closes connections too. So its changes are overdue only
    /// when the poll fails to reach it as well.
    /// </summary>
    public void OnUnreachable(Instant now, NodeId node, bool hasOnlyClosed)
    {
        var isConfirmed = (coordinator.HasFailed(node) && !hasOnlyClosed) || !poll.CanPoll(node);
        coordinator.OnUnreachable(node, epoch.Configuration);
        if (changes.All.All(pending => pending.Target != node))
        {
            coordinator.Forget(node);
        }

        foreach (var pending in changes.All)
        {
            pending.RemoveCopies(node);
            if (pending.Target != node || pending.IsOverdue || !pending.MayRedirect)
            {
                continue;
            }

            if (isConfirmed)
            {
                pending.Redirects++;
                pending.MarkOverdue(now);
            }
            else
            {
                pending.RetryAt = Instant.Min(pending.RetryAt, now + timing.RedialTime);
            }
        }

        Update(now);
    }

    /// <summary>Resends the changes that a replaced connection to a node may have lost. Their next retry could come after their deadline.</summary>
    public void OnConnectionReplaced(Instant now, NodeId node)
    {
        foreach (var pending in changes.All)
        {
            pending.RemoveCopies(node);
            if (pending.IsWaitingFor(node))
            {
                coordinator.Node = node;
                pending.ClearOverdue();
                sender.Send(now, pending);
            }
        }
    }

    public void OnNotLeader(Instant now, NodeId from, PendingChange pending, NodeId leader)
    {
        if (from != pending.Target)
        {
            OnInquiryAnswered(now, from, pending, leader);
            return;
        }

        var mayRedirect = !leader.IsNone && pending.MayRedirect;
        if (mayRedirect && leader != from)
        {
            pending.Redirects++;
            coordinator.Node = leader;
            sender.Send(now, pending);
        }
        else
        {
            sender.Pause(now, pending, takeOverOnRetry: true);
        }
    }

    /// <summary>Resends a change after its timeout has expired, or after a pause. Call <see cref="Update"/> afterwards.</summary>
    public void Retry(Instant now, PendingChange pending)
    {
        pending.Redirects = 0;
        if (pending is { IsPausing: true, TakeOverOnRetry: false } || coordinator.HasMovedOn(pending))
        {
            sender.Send(now, pending);
            return;
        }

        var isSlow = !pending.IsPausing && coordinator.IsOnlySlow(now, pending, changes.Count, epoch.Configuration);
        if (isSlow && pending.IsUrgent)
        {
            sender.Send(now, pending);
            pending.RetryAt = coordinator.AnsweredAt + pending.AttemptTimeout; // without a longer timeout, because a lease is running out
            return;
        }

        if (!pending.IsPausing)
        {
            pending.Backoff = TimeSpan.FromTicks(Math.Min(pending.Backoff.Ticks * 2, timing.TimeoutMax.Ticks));
        }

        if (isSlow)
        {
            sender.Send(now, pending);
        }
        else
        {
            pending.MarkOverdue(now);
        }
    }

    /// <summary>Sends an overdue change to its target again, if <see cref="Update"/> has found no better one.</summary>
    public void Repeat(Instant now, PendingChange pending) => sender.SendTo(now, pending, pending.Target, takeOver: false);

    /// <summary>The poll begins halfway through a timeout, so that it has seen whether the rounds go on when the timeout expires.</summary>
    private Instant FindPollTime()
    {
        var time = Instant.Never;
        if (changes.Count == 0 || !CanPollAnyVoter())
        {
            return time;
        }

        foreach (var pending in changes.All)
        {
            if (pending is { IsSent: true, IsPausing: false })
            {
                time = Instant.Min(time, pending.RetryAt - coordinator.GetTimeout(pending).DividedBy(2));
            }
        }

        return time;
    }

    private bool CanPollAnyVoter()
    {
        foreach (var voter in epoch.Configuration?.Acceptors ?? [])
        {
            if (poll.CanPoll(voter.Node))
            {
                return true;
            }
        }

        return false;
    }

    private void Decide(Instant now, List<PendingChange> overdue, Configuration voters)
    {
        var silent = overdue[0].Target;
        var hearsMajority = voters.Acceptors.Count(voter => poll.Hears(now, voter.Node)) >= voters.Majority;
        var isTargetAtWork = poll.CanPoll(silent) && poll.Hears(now, silent) && overdue[0].HasCopyAt(silent);
        var isInDoubt = poll.SeesRounds || !hearsMajority || isTargetAtWork || IsPollTooShort(now, overdue[0]);

        // A node that is cut off from a running coordinator sees none of its ballots, and so cannot outbid it. Another voter can, and may reach both.
        var mayBeSelf = !isInDoubt && (coordinator.HasFailed(silent) || !poll.Lags(self));
        if (ChooseVoter(now, voters, silent, mayBeSelf) is not { } voter)
        {
            return;
        }

        var hasSteadyContact = poll.GetContactTime(now, voters) + timing.Patience <= now;
        if (hasSteadyContact && (!isInDoubt || overdue.Exists(pending => pending.OverdueSince + coordinator.GetPatience(pending) <= now)))
        {
            AskToTakeOver(now, voter, silent, voters);
        }
        else if (poll.SeesRounds && now >= _nextInquiry)
        {
            // The rounds may be those of a new coordinator. The voter then decides the change, or names that coordinator.
            _nextInquiry = now + timing.TakeoverTimeout;
            sender.SendCopy(now, overdue.MinBy(static pending => pending.Body.Length)!, voter, takeOver: false);
        }
    }

    /// <summary>
    /// Whether this node is the target, and has had too little time to reply. After its pause, the poll may begin when the change is overdue. Another target
    /// gets no such time, because it may be lost, and each further pause of this node would delay the takeover.
    /// </summary>
    private bool IsPollTooShort(Instant now, PendingChange pending)
    {
        var mayStillReply = pending.Target == self && !pending.IsPausing && poll.CanPoll(self) && !coordinator.HasFailed(self);
        return mayStillReply && poll.GetAge(now) < pending.MinTimeout.DividedBy(PartsOfPoll);
    }

    /// <summary>Chooses the next voter after the silent one that this node hears. All nodes use that order, so they rarely ask different voters.</summary>
    private NodeId? ChooseVoter(Instant now, Configuration voters, NodeId silent, bool mayBeSelf)
    {
        var nodes = voters.Acceptors.Select(static voter => voter.Node).ToList();
        var first = nodes.IndexOf(silent) + 1;
        foreach (var node in nodes[first..].Concat(nodes[..first]).Where(node => node != self || mayBeSelf))
        {
            if (poll.Hears(now, node))
            {
                return node;
            }

            if (poll.IsNew(now) && !coordinator.HasFailed(node))
            {
                return null; // its reply may still come
            }
        }

        return null;
    }

    private void AskToTakeOver(Instant now, NodeId voter, NodeId silent, Configuration voters)
    {
        poll.End(now, voters);
        coordinator.Node = voter;
        foreach (var pending in changes.All.Where(pending => pending.Deadline > now && (pending.IsOverdue || pending.IsWaitingFor(silent))))
        {
            pending.ClearOverdue();
            sender.SendTo(now, pending, voter, takeOver: true);
        }
    }

    private void OnInquiryAnswered(Instant now, NodeId from, PendingChange pending, NodeId leader)
    {
        if (pending.IsOverdue && !leader.IsNone && leader != from && leader != pending.Target)
        {
            coordinator.Node = leader;
            Follow(now, leader);
        }
    }

    private void Follow(Instant now, NodeId leader)
    {
        foreach (var pending in changes.All.Where(static pending => pending.IsOverdue))
        {
            pending.ClearOverdue();
            if (pending.Target != leader)
            {
                sender.Send(now, pending);
            }
        }
    }

    private static void OnProgress(Instant now, PendingChange pending, Instant progressAt)
    {
        var dueAt = Instant.Min(progressAt, now) + pending.AttemptTimeout;
        pending.RetryAt = Instant.Max(pending.RetryAt, dueAt);
        if (dueAt > now)
        {
            pending.ClearOverdue();
        }
    }

    /// <summary>Handles a reply by the bypass from a node that lacks the change. The change may be behind large frames, or in a stalled connection.</summary>
    private void OnOvertaken(Instant now, PendingChange pending, HeartbeatReply reply)
    {
        if (!pending.IsOverdue)
        {
            OnProgress(now, pending, pending.SentAt + SlowLinkLimits.GetAllowance(changes.Bytes));
        }
        else if (sender.MayOvertake(pending))
        {
            ResendIfLost(now, pending, reply);
        }
    }

    private void ResendIfLost(Instant now, PendingChange pending, HeartbeatReply reply)
    {
        pending.RemoveCopies(pending.Target, sentBefore: new Instant((long)reply.Tag));
        if (!pending.HasCopyAt(pending.Target))
        {
            sender.SendCopy(now, pending, pending.Target, pending.TakesOver);
        }
    }
}
