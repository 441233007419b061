namespace Gossip.Agreement;

/// <summary>Decides for a node's unanswered changes whether they wait, follow another coordinator, or ask a voter to take over. Pure.</summary>
internal sealed class Takeovers(NodeId self, ClientEpoch epoch, PendingChanges changes, CoordinatorGuess coordinator, ChangeSender sender, ClientTiming timing)
{
    /// <summary>Resends the changes that a node has provably not got, and goes on waiting for those that make progress.</summary>
    public void OnHeartbeatReply(long now, NodeId from, HeartbeatReply reply)
    {
        coordinator.OnReachable(from);
        foreach (var pending in changes.All.Where(pending => pending.IsWaitingFor(from) && pending.Deadline > now))
        {
            var isHeld = reply.Holds(pending.Id);
            if (!isHeld && !reply.HasOvertaken)
            {
                pending.RemoveCopies(from, sentBefore: (long)reply.Tag);
                if (!pending.HasCopyAt(from))
                {
                    sender.SendCopy(now, pending);
                }

                continue;
            }

            var progressAt = isHeld ? now - reply.StalledFor.Ticks : pending.SentAt + SlowLinks.GetAllowance(changes.Bytes);
            pending.RetryAt = Math.Max(pending.RetryAt, Math.Min(progressAt, now) + pending.AttemptTimeout.Ticks);
        }
    }

    /// <summary>Resends the changes that were sent to a node that cannot be reached, to the next voter.</summary>
    public void OnUnreachable(long now, NodeId node)
    {
        coordinator.OnUnreachable(node, epoch.Configuration);
        foreach (var pending in changes.All)
        {
            pending.RemoveCopies(node);
            if (pending.Target == node && pending.MayRedirect)
            {
                pending.Redirects++;
                pending.Silent = node;
                sender.Send(now, pending, takeOver: true);
            }
        }
    }

    /// <summary>Resends the changes that a replaced connection to a node may have lost. Their next retry could come after their deadline.</summary>
    public void OnConnectionReplaced(long now, NodeId node)
    {
        foreach (var pending in changes.All)
        {
            pending.RemoveCopies(node);
            if (pending.IsWaitingFor(node))
            {
                coordinator.Node = node;
                sender.Send(now, pending, takeOver: false);
            }
        }
    }

    public void OnNotLeader(long now, NodeId from, PendingChange pending, NodeId leader)
    {
        var mayRedirect = !leader.IsNone && pending.MayRedirect;
        if (mayRedirect && from == self && leader == pending.Silent)
        {
            // The coordinator is running, but is probably cut off from this node. This node sees none of its ballots, and so cannot outbid it. Another voter
            // can, and may reach both.
            pending.Redirects++;
            sender.Send(now, pending, takeOver: true);
        }
        else if (mayRedirect && leader != from)
        {
            pending.Redirects++;
            coordinator.Node = leader;
            sender.Send(now, pending, takeOver: false);
        }
        else
        {
            PauseBeforeTakeover(now, from, pending);
        }
    }

    /// <summary>Resends a change after its timeout has expired, or after a pause.</summary>
    public void Retry(long now, PendingChange pending)
    {
        pending.Redirects = 0;
        if (pending.IsPausing)
        {
            sender.Send(now, pending, pending.TakeOverOnRetry);
            return;
        }

        var isSlow = coordinator.IsOnlySlow(now, pending, changes.Count, epoch.Configuration);
        if (isSlow && pending.IsUrgent)
        {
            sender.Send(now, pending, takeOver: false);
            pending.RetryAt = coordinator.AnsweredAt + pending.AttemptTimeout.Ticks; // without a longer timeout, because a lease is running out
            return;
        }

        pending.Backoff = TimeSpan.FromTicks(Math.Min(pending.Backoff.Ticks * 2, timing.TimeoutMax.Ticks));
        if (!isSlow)
        {
            coordinator.Forget(pending.Target);
            if (pending.Target != self)
            {
                pending.Silent = pending.Target;
            }
        }

        sender.Send(now, pending, pending.TakeOverOnRetry && !isSlow);
    }

    /// <summary>Handles an answer that leads to no coordinator. After a pause, the next voter is asked to take over.</summary>
    public void PauseBeforeTakeover(long now, NodeId from, PendingChange pending)
    {
        coordinator.Forget(from);
        sender.Pause(now, pending, takeOverOnRetry: true);
    }
}
