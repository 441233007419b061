using System.Diagnostics;
using System.Text.Json.Serialization;
using Gossip.Bench.Reports;

namespace Gossip.Bench.Codecs;

/// <summary>A typical message: few properties of common types.</summary>
internal sealed record SmallRecord(long Number, string Item, double Price, bool IsPaid);

[JsonSerializable(typeof(SmallRecord))]
internal sealed partial class CodecJson : JsonSerializerContext;

/// <summary>Measures the processor time and the memory for writing and reading a small record as a message.</summary>
internal static class CodecSpeed
{
    public const string Verb = "codecs";

    public const string Usage = """
        codecs              measures the processor time of writing and reading a small record
        """;

    private const int Runs = 15;
    private const int Rounds = 200_000;

    private static readonly SmallRecord Sample = new(123_456, "resize cat.png", 12.75, IsPaid: true);

    public static async Task MeasureAsync(TextWriter output)
    {
        var results = new ResultSet();
        foreach (var codec in (IMessageCodec[])[MessagePackCodec.Default, JsonCodec.Default])
        {
            var types = new GossipOptions().MessageTypes;
            types.Register(MessageTypeNumber.FirstUser, CodecJson.Default.SmallRecord, codec);
            var payload = types.Encode(Sample).Payload;
            await MeasureAsync(results, $"{codec.Name}: write a small record", () => types.Encode(Sample));
            await MeasureAsync(results, $"{codec.Name}: read a small record", () => types.Decode<SmallRecord>(payload));
        }

        ResultTable.Write(output, results, [$"{Runs} runs of {Rounds:N0} operations each, after a warm-up."], peer: true);
    }

    private static async Task MeasureAsync<T>(ResultSet results, string name, Func<T> work)
    {
        Metric time = new(0, name, "ns");
        Metric memory = new(0, $"{name}, allocated", "B");
        await Compiler.WarmUpAsync(name, static () => Task.FromResult(Compiler.Seconds), () =>
        {
            for (var clock = Stopwatch.StartNew(); clock.Elapsed < Compiler.Step;)
            {
                _ = work();
            }

            return Task.CompletedTask;
        });
        for (var run = 0; run < Runs; run++)
        {
            var allocated = GC.GetAllocatedBytesForCurrentThread();
            var start = Environment.CpuUsage.TotalTime;
            for (var round = 0; round < Rounds; round++)
            {
                _ = work();
            }

            var elapsed = Environment.CpuUsage.TotalTime - start;
            results.Add(time, 0, Side.Ours, elapsed.TotalNanoseconds / Rounds);
            results.Add(memory, 0, Side.Ours, (double)(GC.GetAllocatedBytesForCurrentThread() - allocated) / Rounds);
        }
    }
}
