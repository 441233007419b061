using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>
/// Removes dead and left members when their retention period ends. Also removes expired tombstones, the records of tags and metadata that this node deleted.
/// </summary>
internal sealed class Reaper(EngineContext context, RemovedMemberAddresses former) : IEnginePart
{
    private Instant _next = Instant.Never;

    public Instant NextDeadline => _next;

    public void Start() => _next = context.Now.Time + context.Timing.SyncInterval;

    public void Stop() => _next = Instant.Never;

    public void OnTick()
    {
        if (context.Now.Time < _next)
        {
            return;
        }

        _next = context.Now.Time + context.Timing.SyncInterval;
        ReapMembers();
        var retention = (ulong)context.Timing.MetadataTombstoneRetention.TotalMicroseconds;
        if (context.Now.WallMicros > retention)
        {
            context.Self.Metadata.CollectTombstones((context.Now.WallMicros - retention) << HybridTimestamp.CounterBits);
        }
    }

    private void ReapMembers()
    {
        if (context.Table.PresentCount == context.Table.Count)
        {
            return;
        }

        foreach (var member in context.Table.All)
        {
            if (member.IsGone && member.Slot != MemberTable.LocalSlot && context.Now.Time - member.StateSince >= context.Timing.TombstoneRetention)
            {
                former.Remember(member);
                context.Rumours.Forget(member);
                context.Table.Remove(member); // only empties the slot, so the loop can go on
                context.Outbox.ViewChanged = true;
            }
        }
    }
}
