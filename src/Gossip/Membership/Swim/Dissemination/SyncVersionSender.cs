using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>Answers a digest that differs from this node's view, with the versions of the members in the differing buckets.</summary>
internal sealed class SyncVersionSender(EngineContext context, SyncWriter sync)
{
    public const int BucketCountField = 1;
    public const int BucketMaskField = 2;
    public const int EntryField = 3;
    public const int BitsPerByte = 8;

    public static int MaskSize(int buckets) => (buckets + BitsPerByte - 1) / BitsPerByte;

    /// <summary>Sends the versions of all members in the differing buckets, in as many frames as needed.</summary>
    public void Send(ReadOnlySpan<bool> differing, in PacketSource source, Member? sender)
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
            sync.Answer(ref writer, source, sender);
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
        sync.WriteDigest(ref writer, ViewDigest.MaxBuckets);
        sync.Answer(ref writer, source, sender);
    }
}
