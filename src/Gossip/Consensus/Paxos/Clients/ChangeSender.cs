using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>Sends a change to a proposer, and sets the time of its next attempt. Pure (no I/O or clocks).</summary>
internal sealed class ChangeSender(
    ClientEpoch epoch,
    PendingChanges changes,
    CoordinatorTracker coordinator,
    ClientReads reads,
    ClientTiming timing,
    SeededRandom random,
    ClientOutbox outbox,
    IClientNetwork? network)
{
    /// <summary>Sends a change to the presumed coordinator.</summary>
    public void Send(Instant now, PendingChange pending)
    {
        if (epoch.Configuration is null || pending.Deadline <= now)
        {
            pending.RetryAt = pending.Deadline; // no voter is known yet, or the deadline has passed; Follow sends the change once there are voters
            return;
        }

        SendTo(now, pending, coordinator.GetTarget(epoch.Configuration), takeOver: false);
    }

    public void SendTo(Instant now, PendingChange pending, NodeId target, bool takeOver)
    {
        if (target != pending.Target)
        {
            pending.ClearOverdue();
        }

        pending.Target = target;
        pending.IsSent = true;
        pending.SentAt = now;
        pending.IsPausing = false;
        pending.TakeOverOnRetry = true;
        pending.TakesOver = takeOver;
        var timeout = coordinator.GetTimeout(pending);
        pending.RetryAt = now + timeout + random.NextDuration(timeout.DividedBy(2));

        // A second copy would only wait behind the first. A heartbeat shows if the first was lost.
        var isUnderWay = pending.HasCopyAt(pending.Target) && network?.IsPresent(pending.Target) == true;
        if (!isUnderWay || pending.IsUrgent)
        {
            SendCopy(now, pending, target, takeOver);
        }
    }

    /// <summary>
    /// Whether a change may take the bypass. A write must not overtake a larger one that its node has sent earlier, and that cannot take the bypass.
    /// </summary>
    public bool MayOvertake(PendingChange pending) => pending.IsUrgent || pending.Body.IsEmpty || changes.FitsBypass(pending);

    public void SendCopy(Instant now, PendingChange pending, NodeId to, bool takeOver)
    {
        pending.AddCopy(to, now);
        if (pending.After == Proposal.NoSerial)
        {
            pending.After = reads.Serial.Get(now);
        }

        changes.SetKeepsOrder(pending, !MayOvertake(pending));
        var change = new Change(pending.Id, changes.FirstOutstanding, pending.Body);
        var remaining = pending.Deadline - now;
        var registerId = epoch.Register.Epoch > 0 ? epoch.Register.Id : Guid.Empty;
        var known = reads.Known.Value?.Position ?? Position.None;
        var proposal = new Proposal(change, remaining, takeOver, known, registerId, pending.After, pending.ReadQueries)
        {
            KeepsOrder = pending.KeepsOrder,
        };
        outbox.Proposals.Add((to, proposal));
    }

    public void Pause(Instant now, PendingChange pending, bool takeOverOnRetry)
    {
        pending.IsPausing = true;
        pending.TakeOverOnRetry = takeOverOnRetry;
        pending.RetryAt = now + timing.BusyDelay + random.NextDuration(timing.BusyDelay);
    }
}
