using Gossip.Primitives;
using Gossip.Wire;
using static Gossip.Swim.SyncVersionSender;

namespace Gossip.Swim;

/// <summary>
/// Exchanges views (the known members and their metadata) between nodes, so that a member also receives the rumours that it missed (Demers et al. 1987).
/// </summary>
/// <remarks>
/// An exchange starts with a digest, which has one hash for each bucket of members. The receiver answers with the versions of the members in all buckets
/// that differ. Each side then sends its newer data: statements (member states) and metadata entries. A node starts an exchange when it joins,
/// after changes, and when it notices that it missed a change (a gap). It also starts one periodically with a random member. If the views are equal, an
/// exchange costs one datagram.
/// </remarks>
internal sealed class AntiEntropy(EngineContext context) : IEnginePart
{
    private readonly SyncWriter _writer = new(context);
    private readonly SyncSchedule _schedule = new(context);
    private readonly Func<Member, bool> _isPeer = member => member.Slot != MemberTable.LocalSlot;
    private readonly List<Member> _toSend = [];

    /// <summary>On a client, the present members that its contact does not know, or knows as dead. <see cref="ClientViewPoller"/> takes them out.</summary>
    public HashSet<NodeId> UnknownToContact { get; } = [];

    public Instant NextDeadline => _schedule.NextDeadline;

    private SyncVersionSender Versions => field ??= new(context, _writer);

    /// <inheritdoc cref="SyncSchedule.Start"/>
    public void Start() => _schedule.Start();

    public void Stop() => _schedule.Stop();

    public void OnTick()
    {
        _schedule.ShortenAfterChanges();
        if (_schedule.TryTakeGapExchange(out var gapPeer))
        {
            StartExchange(gapPeer);
        }

        if (_schedule.TryTakePeriodicExchange() && context.PickPresent(_isPeer) is { } peer)
        {
            var writer = context.Packets.BeginDatagram();
            WriteDigest(ref writer);
            context.Packets.SendWithRumours(ref writer, peer);
        }
    }

    /// <inheritdoc cref="SyncSchedule.OnGap"/>
    public void OnGap(in NodeEndpoint peer) => _schedule.OnGap(peer);

    /// <summary>Starts an exchange over a connection, because a datagram with the digest could be lost.</summary>
    public void StartExchange(in NodeEndpoint peer)
    {
        var writer = context.Packets.BeginFrame();
        _writer.WriteDigest(ref writer, ViewDigest.MaxBuckets);
        context.Packets.SendFrame(ref writer, peer);
    }

    /// <summary>Adds a digest of this node's view to a packet.</summary>
    public void WriteDigest(ref WireWriter writer) => _writer.WriteDigest(ref writer, ViewDigest.BucketsFor(context.Table.Count));

    public void OnDigest(ReadOnlySpan<byte> body, in PacketSource source, Member? sender)
    {
        ReadOnlySpan<byte> hashes = default;
        var reader = new WireReader(body);
        while (reader.Next())
        {
            if (reader.Field == SyncWriter.HashesField)
            {
                reader.Read(ref hashes);
            }
        }

        Span<ulong> theirs = stackalloc ulong[ViewDigest.MaxBuckets];
        if (reader.Malformed || !ViewDigest.TryRead(hashes, theirs, out var count))
        {
            return;
        }

        Span<ulong> ours = stackalloc ulong[count];
        context.Table.Sums.Compute(context.Table, context.Timing, context.Now.Time, ours);
        Span<bool> differing = stackalloc bool[count];
        var any = false;
        for (var i = 0; i < count; i++)
        {
            differing[i] = ours[i] != theirs[i];
            any |= differing[i];
        }

        if (any)
        {
            Versions.Send(differing, source, sender);
        }
    }

    public void OnVersions(ReadOnlySpan<byte> body, in PacketSource source, Member? sender)
    {
        ulong buckets = 0;
        ReadOnlySpan<byte> mask = default;
        var reader = new WireReader(body);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case BucketCountField:
                    reader.Read(ref buckets);
                    break;
                case BucketMaskField:
                    reader.Read(ref mask);
                    break;
            }
        }

        if (reader.Malformed || buckets is 0 or > ViewDigest.MaxBuckets || mask.Length != MaskSize((int)buckets))
        {
            return;
        }

        using var theirs = new SyncEntries(context.Table);
        if (!CompareEntries(body, theirs, source, sender))
        {
            return;
        }

        _toSend.Clear();
        foreach (var member in context.Table.All)
        {
            var bucket = ViewDigest.BucketOf(member.Id, (int)buckets);
            if ((mask[bucket / BitsPerByte] & (1 << (bucket % BitsPerByte))) != 0
                && ViewDigest.IsIncluded(member, context.Timing, context.Now.Time)
                && IsNewer(member, theirs[member]))
            {
                _toSend.Add(member);
            }
        }

        if (!context.Options.IsClient) // members need nothing from a client
        {
            _writer.SendContents(_toSend, theirs, source, sender);
            return;
        }

        VerifyClientView(theirs);
    }

    /// <summary>Verifies the members for which a client has newer data than its contact. No view exchange would ever correct that data.</summary>
    private void VerifyClientView(SyncEntries theirs)
    {
        foreach (var member in _toSend)
        {
            var isAbsentThere = theirs[member] is { Subject.Id.IsNone: true } or { State: MemberState.Dead };
            if (member.IsPresent && member.Slot != MemberTable.LocalSlot && isAbsentThere)
            {
                UnknownToContact.Add(member.Id);
            }
            else if (member.State is MemberState.Dead or MemberState.Suspect && theirs[member] is { State: MemberState.Alive } known
                && known.Subject == member.Instance)
            {
                // The accusers may have ended behind a partition. The member can then refute only if this client shows it the accusation.
                var writer = context.Packets.BeginFrame();
                member.ToStatement(context.Now.Time, history: false).Write(ref writer);
                context.Packets.SendFrame(ref writer, member);
            }
        }
    }

    public void OnWant(ReadOnlySpan<byte> body, in PacketSource source, Member? sender)
    {
        _toSend.Clear();
        using var wants = new SyncEntries(context.Table);
        var reader = new WireReader(body);
        while (reader.Next())
        {
            if (reader.Field != EntryField || reader.Type != WireType.Bytes || !SyncEntry.TryRead(reader.Bytes, out var want))
            {
                continue;
            }

            if (context.Table.TryFind(want.Subject.Id, out var member) && wants[member].Subject.Id.IsNone)
            {
                // The floor is the timestamp up to which records of deleted metadata entries have been discarded. Adopt the requester's floor if it is higher.
                // The requester may have received part of a snapshot of all the member's metadata entries. Only a node with the same floor can send the rest.
                wants[member] = want;
                member.Metadata.RaiseFloor(wants.MetadataOf(member).Floor);
                _toSend.Add(member);
            }
        }

        _writer.SendContents(_toSend, wants, source, sender);
    }

    /// <summary>Requests a member's missing metadata entries from <paramref name="sender"/>, unless an earlier request is still awaiting its answer.</summary>
    public void RequestMetadata(Member member, in PacketSource source, Member? sender)
    {
        if (context.Now.Time < member.MetadataRequestDeadline)
        {
            return;
        }

        member.MetadataRequestDeadline = context.Now.Time + (context.Timing.GossipInterval * SyncSchedule.GapSpacing);
        var writer = context.Packets.BeginDatagram();
        var mark = writer.Begin((int)MessageKind.SyncWant);
        SyncEntry.Of(member).Write(ref writer, EntryField);
        writer.End(mark);
        _writer.Answer(ref writer, source, sender);
    }

    private static bool IsNewer(Member member, in SyncEntry theirs)
    {
        var ours = SyncEntry.Of(member);
        return theirs.Subject.Id.IsNone || ours.HasNewerStateThan(theirs) || ours.HasNewerMetadataThan(theirs);
    }

    /// <summary>
    /// Reads the other side's versions into <paramref name="theirEntries"/>, and requests the members for which that side has newer data. Returns false if an
    /// entry is malformed.
    /// </summary>
    private bool CompareEntries(ReadOnlySpan<byte> body, in SyncEntries theirEntries, in PacketSource source, Member? sender)
    {
        var writer = context.Packets.BeginFrame();
        var mark = writer.Begin((int)MessageKind.SyncWant);
        var wanted = 0;
        var reader = new WireReader(body);
        while (reader.Next())
        {
            if (reader.Field != EntryField)
            {
                continue;
            }

            if (reader.Type != WireType.Bytes || !SyncEntry.TryRead(reader.Bytes, out var theirs))
            {
                return false;
            }

            SyncEntry ours;
            if (context.Table.TryFind(theirs.Subject.Id, out var member))
            {
                theirEntries[member] = theirs;
                ours = SyncEntry.Of(member);
            }
            else
            {
                ours = new SyncEntry { Subject = theirs.Subject };
            }

            if (member is null || theirs.HasNewerStateThan(ours) || theirs.HasNewerMetadataThan(ours))
            {
                var start = writer.Position;
                ours.Write(ref writer, EntryField);
                if (writer.Overflowed || writer.Remaining < SyncWriter.StatementReserve)
                {
                    // The frame is full. Request the entries written so far, and leave the rest to another exchange.
                    writer.Rollback(start);
                    OnGap(sender?.Endpoint ?? source.Endpoint);
                    break;
                }

                wanted++;
            }
        }

        if (wanted > 0)
        {
            writer.End(mark);
            _writer.Answer(ref writer, source, sender);
        }

        return true;
    }
}
