using System.Numerics;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>
/// Writes the messages of view exchanges: digests, and the statements (member states) and metadata entries that the other side lacks.
/// </summary>
internal sealed class SyncWriter(EngineContext context)
{
    public const int HashesField = 1;

    /// <summary>The free space, in bytes, that a frame must have before the next member is written to it.</summary>
    public const int StatementReserve = 256;

    /// <summary>
    /// The size in bytes at which an answer stops adding members. The answer then ends with a digest, which starts another exchange for the rest.
    /// </summary>
    private const int MaxAnswerBytes = 2 * 1024 * 1024;

    /// <summary>The bytes reserved for the field keys and length prefixes around a digest's hashes.</summary>
    private const int DigestOverhead = 16;

    public void WriteDigest(ref WireWriter writer, int wantedBuckets)
    {
        // A digest with fewer buckets is coarser but still correct, so a small datagram gets only as many buckets as fit.
        var maxBuckets = (writer.Remaining - DigestOverhead) / sizeof(ulong);
        var count = Math.Min(wantedBuckets, 1 << BitOperations.Log2((uint)maxBuckets));
        Span<ulong> buckets = stackalloc ulong[count];
        context.Table.Sums.Compute(context.Table, context.Timing, context.Now.Time, buckets);
        Span<byte> bytes = stackalloc byte[buckets.Length * sizeof(ulong)];
        ViewDigest.Write(buckets, bytes);
        var mark = writer.Begin((int)MessageKind.SyncDigest);
        writer.Bytes(HashesField, bytes);
        writer.End(mark);
    }

    /// <summary>
    /// Sends a statement about each member, and the metadata entries that are missing according to <paramref name="theirs"/>. Uses as many frames as needed.
    /// </summary>
    public void SendContents(List<Member> members, in SyncEntries theirs, in PacketSource source, Member? sender)
    {
        if (members.Count == 0)
        {
            return;
        }

        var sent = 0;
        var writer = context.Packets.BeginFrame();
        foreach (var member in members)
        {
            // The total size can reach its limit while this frame still has space, so check both. That happens when a member's metadata entries fill several
            // frames in the loop below.
            if (sent >= MaxAnswerBytes || writer.Remaining < StatementReserve)
            {
                sent += writer.Position;
                Answer(ref writer, source, sender);
                writer = context.Packets.BeginFrame();
                if (sent >= MaxAnswerBytes)
                {
                    WriteDigest(ref writer, ViewDigest.MaxBuckets);
                    break;
                }
            }

            member.ToStatement(context.Now.Time, history: true).Write(ref writer);
            var since = theirs.MetadataOf(member);
            if (since.Version >= member.Metadata.Version)
            {
                continue;
            }

            while (true)
            {
                var written = MetadataMessage.Write(ref writer, member, ref since);
                if (written == DeltaWritten.Complete)
                {
                    break;
                }

                if (written == DeltaWritten.Advert && writer.Position <= PacketHeader.Size + StatementReserve)
                {
                    break; // the next metadata entry is too large even for an empty frame, which MetadataLimits should prevent
                }

                sent += writer.Position;
                Answer(ref writer, source, sender);
                writer = context.Packets.BeginFrame();
            }
        }

        Answer(ref writer, source, sender);
    }

    /// <summary>
    /// Sends an answer on the request's connection. If the request was a datagram, uses a connection to its sender instead, or drops the answer if the
    /// sender is unknown.
    /// </summary>
    public void Answer(ref WireWriter writer, in PacketSource source, Member? sender)
    {
        if (source.IsStream)
        {
            context.Packets.Reply(ref writer, source, sender);
        }
        else if (sender is not null)
        {
            context.Packets.SendFrame(ref writer, sender);
        }
    }
}
