using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>Requests each missing broadcast from a member that announced it. If no answer arrives, asks another member.</summary>
internal sealed class BroadcastRequests(EngineContext context, MissingBroadcasts wanted, BroadcastTiming timing)
{
    /// <summary>The repeated field of a request that holds a <see cref="BroadcastRange"/>: the wanted broadcasts from one sending node.</summary>
    public const int RangeField = 1;

    private readonly List<(Member Holder, MissingBroadcast Wanted)> _assignments = [];
    private readonly List<MissingBroadcast> _dueBroadcasts = [];

    public void SendDueRequests()
    {
        var now = context.Now.Time;
        wanted.ExtendArriving(now, now + timing.FetchTimeout, context.Options.IsReceivingFrom);
        wanted.TakeDue(now, _dueBroadcasts);
        foreach (var broadcast in _dueBroadcasts)
        {
            if (ChooseHolder(broadcast) is { } holder)
            {
                _assignments.Add((holder, broadcast));
            }
            else
            {
                wanted.OnRequested(broadcast, default, default, now + timing.AnswerTimeout);
            }
        }

        _dueBroadcasts.Clear();
        _assignments.Sort(static (a, b) => OrderOf(a.Holder, a.Wanted).CompareTo(OrderOf(b.Holder, b.Wanted)));
        for (var i = 0; i < _assignments.Count;)
        {
            var next = i + 1;
            while (next < _assignments.Count && CanShareRequest(_assignments[i], _assignments[next]))
            {
                next++;
            }

            SendRequest(i, next);
            i = next;
        }

        _assignments.Clear();
    }

    private static bool CanShareRequest((Member Holder, MissingBroadcast Wanted) one, (Member Holder, MissingBroadcast Wanted) other) =>
        one.Holder == other.Holder && !one.Wanted.IsLarge && !other.Wanted.IsLarge;

    private static (int, bool, NodeId, ulong, ulong) OrderOf(Member holder, MissingBroadcast broadcast) =>
        (holder.Slot, broadcast.IsLarge, broadcast.Origin.Id, broadcast.Origin.Generation, broadcast.Sequence);

    /// <summary>
    /// Chooses the member to ask: one that announced the broadcast, or else a random member. A random member is worth asking, because most members usually
    /// have the broadcast.
    /// </summary>
    private Member? ChooseHolder(MissingBroadcast broadcast) =>
        context.Table.TryFind(broadcast.Holder, out var holder) && holder.IsPresent
            ? holder
            : context.PickPresent(member => member.Slot != MemberTable.LocalSlot && member.Id != broadcast.RequestedFrom)
                ?? context.PickPresent(member => member.Slot != MemberTable.LocalSlot);

    /// <summary>Sends a request to one member. Uses a datagram if the broadcasts are few and small, and a connection otherwise.</summary>
    private void SendRequest(int first, int end)
    {
        var holder = _assignments[first].Holder;
        var byStream = holder.StreamOnly || _assignments[first].Wanted.IsLarge || end - first > BroadcastLimits.MaxRequestedPerDatagram;
        var writer = byStream ? context.Packets.BeginFrame() : context.Packets.BeginDatagram();
        Write(ref writer, first, end);
        if (writer.Overflowed && !byStream)
        {
            byStream = true;
            writer = context.Packets.BeginFrame();
            Write(ref writer, first, end);
        }

        if (byStream)
        {
            context.Packets.SendFrame(ref writer, holder);
        }
        else
        {
            context.Packets.SendWithRumours(ref writer, holder);
        }

        var deadline = context.Now.Time + (byStream ? timing.FetchTimeout : timing.AnswerTimeout);
        var extendsUntil = byStream ? context.Now.Time + BroadcastTiming.LongestFetch : Instant.Zero;
        for (var i = first; i < end; i++)
        {
            wanted.OnRequested(_assignments[i].Wanted, holder.Id, holder.Endpoint, deadline, extendsUntil);
        }
    }

    private void Write(ref WireWriter writer, int first, int end)
    {
        Span<byte> bitmap = stackalloc byte[BroadcastRange.MaxBitmap];
        var mark = writer.Begin((int)MessageKind.BroadcastWant);
        while (first < end)
        {
            var start = _assignments[first].Wanted;
            bitmap.Clear();
            for (; first < end; first++)
            {
                var broadcast = _assignments[first].Wanted;
                if (broadcast.Origin != start.Origin || broadcast.Sequence - start.Sequence >= BroadcastLimits.PerOrigin)
                {
                    break;
                }

                BroadcastRange.Set(bitmap, (int)(broadcast.Sequence - start.Sequence));
            }

            BroadcastRange.Write(ref writer, RangeField, new BroadcastRange { Origin = start.Origin, First = start.Sequence, Held = bitmap });
        }

        writer.End(mark);
    }
}
