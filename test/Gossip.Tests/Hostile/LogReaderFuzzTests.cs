using Gossip.Coordination;
using Gossip.Paxos;
using Gossip.Tests.Paxos.Storage;
using Xunit;

namespace Gossip.Tests.Hostile;

/// <summary>Mutates the files of a large store. Most mutants get valid checksums, which would otherwise hide the rest of the reader.</summary>
public sealed class LogReaderFuzzTests
{
    private const long FixedBound = 256 * 1024;
    private const long BoundPerByte = 1024;

    private static readonly RecordFormat Format = new(StoredVoter.Values, frameBytes: 1);
    private static readonly CoordinationState Earlier = StoredVoter.Large(3, size: 4);
    private static readonly CheckpointRecord Before = CheckpointRecord.Empty with { Value = StoredVoter.ValueOf(Earlier) };

    private static readonly CheckpointRecord After = Before with
    {
        Value = StoredVoter.ValueOf(StoredVoter.With(StoredVoter.Large(2, size: 4), "new", 2, size: 4)),
        PreviousValue = Before.Value,
    };

    private static int Rounds => Math.Min(Fuzz.Rounds, Fuzz.EngineRounds + 5000);

    /// <summary>The payloads of a large record's frames, since the empty state and since an earlier one.</summary>
    public static byte[][][] Records() =>
        [
            .. new[] { CheckpointRecord.Empty, Before }.Select(
                static before => LargeRecord.Encode(After, before, Format).Select(static frame => frame.ToArray()).ToArray()),
        ];

    [Fact]
    public void Mutated_frame_is_refused_or_read_but_never_throws()
    {
        var (records, turn, complete) = (Records(), 0, 0);
        var places = records.SelectMany(static frames => frames.Select((_, at) => (frames, at))).ToArray();
        Fuzz.Run(nameof(LargeRecord), [.. records.SelectMany(static frames => frames)], FixedBound, BoundPerByte, Take, Rounds);
        Assert.True(complete > 0);

        void Take(ReadOnlySpan<byte> input)
        {
            var (frames, at) = places[turn++ % places.Length];
            complete += Read(Log([.. frames[..at], input.ToArray(), .. frames[(at + 1)..]])).Records.Count;
        }
    }

    [Fact]
    public void Mutated_log_or_list_never_throws()
    {
        Fuzz.Run(nameof(LogReader), [.. Records().Select(Log)], FixedBound, BoundPerByte, static input => Read(input.ToArray()), Rounds);
        Fuzz.Run(
            nameof(FileList), [new FileList(new(1, 2, 3), [new(4, 5, 6)]).Encode()], FixedBound, BoundPerByte,
            static input => FileList.TryRead(input, out _), Rounds);
    }

    [Fact]
    public void Large_record_counts_only_when_it_is_complete()
    {
        foreach (var frames in Records())
        {
            var log = Log(frames);
            Assert.True(frames.Length > 2);
            Assert.Equal(StoredVoter.Describe(After), StoredVoter.Describe((CheckpointRecord)Assert.Single(Read(log).Records)));
            for (var length = 0; length < log.Length; length++)
            {
                var (end, records) = Read(log[..length]);
                Assert.Equal((0, null, 0), (end.Bytes, end.Damage, records.Count));
            }

            for (var missing = 0; missing < frames.Length; missing++)
            {
                Assert.Empty(Read([.. Log(frames[..missing]), .. log[Log(frames[..(missing + 1)]).Length..]]).Records);
            }
        }
    }

    private static byte[] Log(byte[][] frames) => [.. frames.SelectMany(static (frame, sequence) => LogFrame.Encode(sequence, frame))];

    private static (LogEnd End, List<AcceptorRecord> Records) Read(byte[] bytes)
    {
        List<AcceptorRecord> records = [];
        using var log = new MemoryStream(bytes);
        return (new LogReader(Format, records.Add, static () => Before).Read(log, log.Length, 0), records);
    }
}
