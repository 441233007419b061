using System.Numerics;
using Gossip.Wire;

namespace Gossip.Engine;

/// <summary>Writes the messages of view exchanges: digests, and the statements and facts that the other side lacks.</summary>
internal sealed class SyncWriter(EngineContext context)
{
    public const int HashesField = 1;

    /// <summary>The room in bytes that a frame must have left before another member's statement and facts are begun.</summary>
    public const int StatementReserve = 256;

    /// <summary>The size in bytes after which an answer takes no further member. It then ends with a digest, which starts an exchange for the rest.</summary>
    private const int MaxAnswerBytes = 2 * 1024 * 1024;

    /// <summary>The room in bytes for the keys and lengths around the sums of a digest.</summary>
    private const int DigestOverhead = 16;

    public void WriteDigest(ref WireWriter writer, int wantedBuckets)
    {
        // With fewer buckets a digest is coarser, not wrong. So a small datagram takes as many as fit.
        var room = (writer.Remaining - DigestOverhead) / sizeof(ulong);
        var count = Math.Min(wantedBuckets, 1 << BitOperations.Log2((uint)room));
        Span<ulong> buckets = stackalloc ulong[count];
        context.Table.Sums.Compute(context.Table, context.Timing, context.Now.Ticks, buckets);
        Span<byte> bytes = stackalloc byte[buckets.Length * sizeof(ulong)];
        ViewDigest.Write(buckets, bytes);
        var mark = writer.Begin((int)MessageKind.SyncDigest);
        writer.Bytes(HashesField, bytes);
        writer.End(mark);
    }

    /// <summary>Sends statements about members, and the facts that <paramref name="theirs"/> lack, in as many frames as needed.</summary>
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
            // Large facts fill several frames below and leave room in the last one, so both the total bytes sent and the room in this frame are checked.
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

            member.ToStatement(context.Now.Ticks, history: true).Write(ref writer);
            var since = theirs.FactsOf(member);
            if (since.Version >= member.Facts.Version)
            {
                continue;
            }

            FactsWritten written;
            while ((written = FactsMessage.Write(ref writer, member, ref since)) is not FactsWritten.Rest)
            {
                if (written == FactsWritten.Advert && writer.Position <= PacketHeader.Size + StatementReserve)
                {
                    break; // the next fact does not fit even an empty frame; FactLimits rules this out
                }

                sent += writer.Position;
                Answer(ref writer, source, sender);
                writer = context.Packets.BeginFrame();
            }
        }

        Answer(ref writer, source, sender);
    }

    /// <summary>Sends a message of an exchange over a stream: on the connection of the question, or else to the member that asked.</summary>
    public void Answer(ref WireWriter writer, in PacketSource source, Member? sender)
    {
        if (source.IsStream)
        {
            context.Packets.Reply(ref writer, source, sender);
        }
        else if (sender is not null)
        {
            context.Packets.Stream(ref writer, sender);
        }
    }
}
