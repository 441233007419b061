using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Simulation.Registers;

/// <summary>What a power failure leaves of a write that was not flushed.</summary>
internal enum WriteFate
{
    Lost,

    /// <summary>Some parts reached the disk, in any order. The others are zeros or stale bytes.</summary>
    Torn,
    Whole,
}

/// <summary>Interrupts a write to a log, and recovers the log with the code of the real storage.</summary>
internal static class TornWrite
{
    /// <summary>The unit that a disk writes at once. It is smaller than a real sector, because the simulated records are small.</summary>
    private const int Sector = 16;

    private const long Sequence = 7;

    /// <summary>Decides the fate of a write. Its records survive only if that is <see cref="WriteFate.Whole"/>.</summary>
    public static WriteFate Interrupt(IReadOnlyList<AcceptorRecord> records, RecordFormat format, SeededRandom random)
    {
        var flushed = LogFrame.Encode(Sequence, WireEncoding.Encode<AcceptorRecord[]>([new PromiseRecord(default)], RecordFormat.WriteRecords));
        var frame = LogFrame.Encode(Sequence + 1, WireEncoding.Encode(records, RecordFormat.WriteRecords));
        var left = Damage(frame, (WriteFate)random.Next(3), random);
        var fate = left.AsSpan().StartsWith(frame) ? WriteFate.Whole : left.AsSpan().ContainsAnyExcept((byte)0) ? WriteFate.Torn : WriteFate.Lost;

        List<AcceptorRecord> recovered = [];
        using var log = new MemoryStream([.. flushed, .. left]);
        var damage = new LogReader(format, recovered.Add, static () => CheckpointRecord.Empty).Read(log, log.Length, Sequence).Damage;
        return damage is null && recovered.Count == 1 + (fate == WriteFate.Whole ? records.Count : 0)
            ? fate
            : throw new ViolationException("recovery", $"a log with a write that is {fate} gives {recovered.Count} records: {damage}");
    }

    private static byte[] Damage(byte[] frame, WriteFate fate, SeededRandom random)
    {
        var left = new byte[frame.Length + Sector]; // the storage keeps zeros after its last frame
        for (var at = 0; at < frame.Length; at += Sector)
        {
            var length = Math.Min(Sector, frame.Length - at);
            if (fate == WriteFate.Whole || (fate == WriteFate.Torn && random.Next(4) != 0))
            {
                frame.AsSpan(at, length).CopyTo(left.AsSpan(at));
            }
            else if (fate == WriteFate.Torn && random.Next(2) == 0)
            {
                left.AsSpan(at, length).Fill((byte)random.Next(256));
            }
        }

        return fate == WriteFate.Torn && random.Next(2) == 0 ? left[..random.Next(frame.Length)] : left; // the new size of the file may be lost, too
    }
}
