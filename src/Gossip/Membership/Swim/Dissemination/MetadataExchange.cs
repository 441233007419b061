using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>
/// Receives changes (deltas) to other members' tags and metadata. Passes the changes on, and fetches missing ones. If a delta reveals
/// that earlier changes are missing, they are requested from the delta's sender. A statement (a report of a member's state) can also reveal a newer version of
/// that member's metadata entries. If no delta follows, the changes are requested from the member itself.
/// </summary>
internal sealed class MetadataExchange(EngineContext context, AntiEntropy antiEntropy) : IEnginePart
{
    /// <summary>
    /// The number of gossip intervals to wait for a delta after learning that a member's metadata entries have a newer version. Then the delta is requested.
    /// </summary>
    private const int DeltaWaitIntervals = 6;

    private readonly Queue<(Member Member, NodeInstance Instance, ulong Version, Instant Due)> _lagging = new();

    public Instant NextDeadline => _lagging.TryPeek(out var first) ? first.Due : Instant.Never;

    public void OnDelta(ReadOnlySpan<byte> body, in PacketSource source, Member? sender)
    {
        if (IsKnown(body) || !MetadataDelta.TryRead(body, out var delta) || delta.Owner.Id == context.Self.Id)
        {
            return;
        }

        if (!context.Table.TryFind(delta.Owner.Id, out var member) || delta.Owner.Generation > member.Instance.Generation)
        {
            if (sender is not null)
            {
                antiEntropy.OnGap(sender.Endpoint);
            }

            return;
        }

        if (delta.Owner.Generation < member.Instance.Generation)
        {
            return;
        }

        // Advances this node's clock to the delta's timestamp, unless that is too far in the future. Either way, the timestamp orders the entries.
        context.Options.Clock.TryObserve(delta.Upto, context.Now.WallMicros);
        var before = member.Metadata.Position;
        switch (member.Metadata.Apply(delta, context.Options.MetadataPool))
        {
            case DeltaOutcome.Applied:
                member.MetadataRequestDeadline = Instant.Zero;
                MarkChanged(member);
                // A node that has just joined does not pass on metadata entries that arrive over a connection, because the other members already know them. The
                // exception is metadata entries that come directly from their owner. An unknown sender counts as the owner, because it is a joining node that
                // is sending its own metadata entries.
                var isFromOwner = sender is null || sender == member;
                if (!context.IsNewcomer || !source.IsStream || isFromOwner)
                {
                    context.Rumours.SpreadMetadata(member, before);
                }

                break;
            case DeltaOutcome.Gap:
                MarkChanged(member);
                antiEntropy.RequestMetadata(member, source, sender);
                break;
        }
    }

    /// <summary>Handles the version of a member's metadata entries, as reported in a statement about the member.</summary>
    public void OnVersionReported(Member member, ulong version)
    {
        if (version > member.Metadata.Version && !member.IsAwaitingMetadata)
        {
            member.IsAwaitingMetadata = true;
            _lagging.Enqueue((member, member.Instance, version, context.Now.Time + (context.Timing.GossipInterval * DeltaWaitIntervals)));
        }
    }

    public void OnTick()
    {
        while (_lagging.TryPeek(out var first) && first.Due <= context.Now.Time)
        {
            _lagging.Dequeue();
            var member = first.Member;
            member.IsAwaitingMetadata = false;
            var isStillPresent = member.IsPresent && member.Instance == first.Instance && context.Table.Contains(member);
            if (isStillPresent && member.Metadata.Version < first.Version)
            {
                antiEntropy.RequestMetadata(member, default, member);
            }
        }
    }

    public void Stop() => _lagging.Clear();

    /// <summary>
    /// Whether this node already has everything in a delta, judging by its header alone. This is the common case, because each delta arrives many times.
    /// </summary>
    private bool IsKnown(ReadOnlySpan<byte> body)
    {
        if (!MetadataDelta.TryReadHeader(body, out var header) || context.Table.FindInstance(header.Owner) is not { } member)
        {
            return false;
        }

        if (!member.Metadata.IsKnown(header))
        {
            return false;
        }

        if (member.Slot != MemberTable.LocalSlot)
        {
            context.Options.Clock.TryObserve(header.Upto, context.Now.WallMicros);
            member.Metadata.RaiseFloor(header.Floor);
        }

        return true;
    }

    private void MarkChanged(Member member)
    {
        member.MarkChanged();
        context.Outbox.ViewChanged = true;
    }
}
