using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Engine;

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
    private const int BucketCountField = 1;
    private const int BucketMaskField = 2;
    private const int EntryField = 3;
    private const int BitsPerByte = 8;

    /// <summary>
    /// The minimum time between two exchanges caused by gaps, in gossip intervals. It is also the average delay between a change and the next exchange.
    /// </summary>
    public const int GapSpacing = 4;

    /// <summary>
    /// The number of gossip rounds that the queued rumours must fill to count as a backlog. View exchanges then spread changes faster than rumours do.
    /// </summary>
    /// <remarks>
    /// With such a backlog, a member receives only (fanout · packet size / statement size) statements per round, most of them twice. By contrast, one view
    /// exchange can double what each of its two nodes knows.
    /// </remarks>
    private const int BacklogRounds = 4;

    /// <summary>The estimated size in bytes of a statement about a member.</summary>
    private const int StatementBytes = 48;

    /// <summary>
    /// Limits how many times per sync interval a change can shorten the wait for the next exchange. Without this limit, constant changes could make the
    /// exchanges cost more than the rumours.
    /// </summary>
    private const int MaxResetsPerSyncInterval = 3;

    private readonly SyncWriter _writer = new(context);
    private readonly Func<Member, bool> _isPeer = member => member.Slot != MemberTable.LocalSlot;
    private readonly List<Member> _toSend = [];
    private Instant _nextPeriodic = Instant.Never;
    private TimeSpan _wait; // the average time between two periodic exchanges; 0 while they are stopped
    private long _seenChanges; // the value of Rumours.Changes when the wait was last shortened
    private Instant _earliestReset = Instant.LongAgo;
    private Instant _earliestGapExchange = Instant.LongAgo;
    private NodeEndpoint _gapPeer;

    /// <summary>On a client, the present members that its contact does not know, or knows as dead. <see cref="ClientContact"/> takes them out.</summary>
    public HashSet<NodeId> UnknownToContact { get; } = [];

    public Instant NextDeadline => _gapPeer.IsNone ? _nextPeriodic : Instant.Min(_nextPeriodic, _earliestGapExchange);

    /// <summary>Starts the periodic exchanges. The first wait is short, because a new node has missed the rumours that spread while it was joining.</summary>
    public void Start()
    {
        _wait = ShortestWait;
        _nextPeriodic = context.Now.Time + WithJitter(_wait);
    }

    public void Stop()
    {
        _wait = TimeSpan.Zero;
        _nextPeriodic = Instant.Never;
        _gapPeer = default;
    }

    public void OnTick()
    {
        var now = context.Now.Time;
        var isResetDue = _seenChanges != context.Rumours.Changes && now >= _earliestReset;
        if (_wait > ShortestWait && (IsBacklogged || isResetDue))
        {
            _seenChanges = context.Rumours.Changes;
            _earliestReset = now + context.Timing.SyncInterval.DividedBy(MaxResetsPerSyncInterval);
            _wait = ShortestWait;
            _nextPeriodic = Instant.Min(_nextPeriodic, now + WithJitter(_wait));
        }

        if (!_gapPeer.IsNone && now >= _earliestGapExchange)
        {
            _earliestGapExchange = now + (context.Timing.GossipInterval * GapSpacing);
            StartExchange(_gapPeer);
            _gapPeer = default;
        }

        if (now >= _nextPeriodic)
        {
            _wait = TimeSpan.Min(_wait * 2, context.Timing.SyncInterval);
            _nextPeriodic = now + WithJitter(_wait);
            if (context.PickPresent(_isPeer) is { } peer)
            {
                var writer = context.Packets.BeginDatagram();
                _writer.WriteDigest(ref writer, ViewDigest.BucketsFor(context.Table.Count));
                context.Packets.SendWithRumours(ref writer, peer);
            }
        }
    }

    /// <summary>Starts an exchange with <paramref name="peer"/> soon, because this node missed a change.</summary>
    public void OnGap(in NodeEndpoint peer)
    {
        _gapPeer = peer;
    }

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
            SendVersions(differing, source, sender);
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

        member.MetadataRequestDeadline = context.Now.Time + (context.Timing.GossipInterval * GapSpacing);
        var writer = context.Packets.BeginDatagram();
        var mark = writer.Begin((int)MessageKind.SyncWant);
        SyncEntry.Of(member).Write(ref writer, EntryField);
        writer.End(mark);
        _writer.Answer(ref writer, source, sender);
    }

    private bool IsBacklogged =>
        context.Rumours.System.Count * StatementBytes > context.Options.MaxDatagramSize * context.Timing.GossipFanout * BacklogRounds;

    /// <summary>
    /// The wait before the first exchange after a change. It is short, so that a member that missed the rumour catches up soon. Each exchange then doubles
    /// the wait, as in Trickle (Levis et al. 2004, RFC 6206).
    /// </summary>
    private TimeSpan ShortestWait => context.Timing.GossipInterval * GapSpacing;

    /// <summary>Returns a random time between 0.5 and 1.5 periods, so that nodes that started together do not act in lockstep.</summary>
    private TimeSpan WithJitter(TimeSpan period) => period.DividedBy(2) + context.Random.NextDuration(period);

    private static int MaskSize(int buckets) => (buckets + BitsPerByte - 1) / BitsPerByte;

    private static bool IsNewer(Member member, in SyncEntry theirs)
    {
        var ours = SyncEntry.Of(member);
        return theirs.Subject.Id.IsNone || ours.HasNewerStateThan(theirs) || ours.HasNewerMetadataThan(theirs);
    }

    /// <summary>Sends the versions of all members in the differing buckets, in as many frames as needed.</summary>
    private void SendVersions(ReadOnlySpan<bool> differing, in PacketSource source, Member? sender)
    {
        Span<byte> mask = stackalloc byte[MaskSize(differing.Length)];
        using var buckets = new ViewBuckets(context.Table, differing, context.Timing, context.Now.Time);
        var bucket = 0;
        while (bucket < differing.Length)
        {
            var writer = context.Packets.BeginFrame();
            var mark = writer.Begin((int)MessageKind.SyncVersions);
            mask.Clear();
            for (; bucket < differing.Length; bucket++)
            {
                if (!differing[bucket])
                {
                    continue;
                }

                var start = writer.Position;
                WriteBucket(ref writer, buckets, bucket);
                if (writer.Overflowed || writer.Remaining < SyncWriter.StatementReserve)
                {
                    writer.Rollback(start);
                    if (mask.IndexOfAnyExcept((byte)0) >= 0)
                    {
                        break; // retry this bucket in the next frame
                    }

                    // This bucket alone is larger than a frame. If the digest had few buckets, restart the exchange with more, which makes each one smaller. If
                    // the digest already had the maximum number, skip the bucket. If that case also caused a restart, an attacker could fill a bucket with fake
                    // members and make both sides restart the exchange forever.
                    if (differing.Length < ViewDigest.MaxBuckets)
                    {
                        RestartExchange(source, sender);
                        return;
                    }

                    continue;
                }

                mask[bucket / BitsPerByte] |= (byte)(1 << (bucket % BitsPerByte));
            }

            if (mask.IndexOfAnyExcept((byte)0) < 0)
            {
                return;
            }

            writer.Number(BucketCountField, (ulong)differing.Length);
            writer.Bytes(BucketMaskField, mask);
            writer.End(mark);
            _writer.Answer(ref writer, source, sender);
        }
    }

    private void WriteBucket(ref WireWriter writer, in ViewBuckets buckets, int bucket)
    {
        for (var slot = buckets.First(bucket); slot != ViewBuckets.End; slot = buckets.Next(slot))
        {
            SyncEntry.Of(context.Table[slot]!).Write(ref writer, EntryField);
        }
    }

    /// <summary>Sends a digest with the maximum number of buckets, so that the other side answers with the differences.</summary>
    private void RestartExchange(in PacketSource source, Member? sender)
    {
        var writer = context.Packets.BeginFrame();
        _writer.WriteDigest(ref writer, ViewDigest.MaxBuckets);
        _writer.Answer(ref writer, source, sender);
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
