namespace Gossip.Engine;

/// <summary>
/// Receives changes of members' tags and metadata, passes them on, and fetches missing ones. After a gap it asks the sender of the change.
/// When only a version was announced, it asks the member itself.
/// </summary>
internal sealed class FactsExchange(EngineContext context, AntiEntropy antiEntropy)
{
    /// <summary>
    /// The gossip intervals to wait for a rumour with a member's facts after a statement named their new version. After that, the facts are requested.
    /// </summary>
    private const int LateIntervals = 6;

    private readonly Queue<(Member Member, NodeInstance Instance, ulong Version, long Due)> _lagging = new();

    public long NextDeadline => _lagging.TryPeek(out var first) ? first.Due : long.MaxValue;

    public void OnFacts(ReadOnlySpan<byte> body, in PacketSource source, Member? sender)
    {
        if (IsKnown(body) || !FactsDelta.TryRead(body, out var delta) || delta.Owner.Id == context.Self.Id)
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

        // A stamp too far in the future does not move the clock. It still orders the facts of its owner.
        context.Options.Clock.TryObserve(delta.Upto, context.Now.WallMicros);
        var before = member.Facts.Position;
        switch (member.Facts.Apply(delta, context.Options.FactPool))
        {
            case FactsOutcome.Applied:
                member.FactsWantedUntil = 0;
                Changed(member);
                // A newcomer does not pass on facts that it receives over streams, because the other members already know them. It does pass on facts
                // that come directly from their owner. An unknown sender counts as the owner, because it is a joining node that presents itself.
                if (!context.IsNewcomer || !source.IsStream || sender is null || sender == member)
                {
                    context.Rumours.SpreadFacts(member, before);
                }

                break;
            case FactsOutcome.Gap:
                Changed(member);
                antiEntropy.WantFacts(member, source, sender);
                break;
            default:
                break;
        }
    }

    /// <summary>Handles a statement that names the version of a member's facts.</summary>
    public void OnVersionHeard(Member member, ulong version)
    {
        if (version > member.Facts.Version && !member.FactsAwaited)
        {
            member.FactsAwaited = true;
            _lagging.Enqueue((member, member.Instance, version, context.Now.Ticks + (context.Timing.GossipInterval.Ticks * LateIntervals)));
        }
    }

    public void OnTick()
    {
        while (_lagging.TryPeek(out var first) && first.Due <= context.Now.Ticks)
        {
            _lagging.Dequeue();
            var member = first.Member;
            member.FactsAwaited = false;
            if (member.IsPresent && member.Instance == first.Instance && member.Facts.Version < first.Version && context.Table[member.Slot] == member)
            {
                antiEntropy.WantFacts(member, default, member);
            }
        }
    }

    public void Stop() => _lagging.Clear();

    /// <summary>
    /// Whether this node already knows what a delta contains. It knows most deltas, because each arrives many times. The header is enough
    /// to tell.
    /// </summary>
    private bool IsKnown(ReadOnlySpan<byte> body)
    {
        if (!FactsDelta.TryReadHeader(body, out var header)
            || !context.Table.TryFind(header.Owner.Id, out var member)
            || header.Owner != member.Instance
            || !member.Facts.IsKnown(header))
        {
            return false;
        }

        if (member.Slot != MemberTable.LocalSlot)
        {
            context.Options.Clock.TryObserve(header.Upto, context.Now.WallMicros);
            member.Facts.RaiseFloor(header.Floor);
        }

        return true;
    }

    private void Changed(Member member)
    {
        member.Changed();
        context.Outbox.ViewChanged = true;
    }
}
