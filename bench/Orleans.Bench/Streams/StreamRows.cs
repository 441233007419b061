using Orleans.Bench.Peers;

namespace Orleans.Bench.Streams;

/// <summary>Measures our streams beside JetStream and Orleans' memory streams, and with backlogs and stuck streams.</summary>
internal sealed class StreamRows(StreamCluster ours, DirectoryInfo folder, int rounds, CancellationToken cancellationToken)
{
    public const string Provider = "events";

    public static readonly string[] Parts = ["jetstream", "memory", "subscribers", "backlog", "many", "stuck"];

    private const int NewStreams = 10_000;

    public static async Task<int> MeasureAsync(int rounds, string[] parts, CancellationToken cancellationToken)
    {
        var folder = Directory.CreateTempSubdirectory("gossip-streams-");
        try
        {
            await using var ours = await StreamCluster.StartAsync(StreamKind.Gossip, nats: null, folder, cancellationToken);
            await new StreamRows(ours, folder, rounds, cancellationToken).PrintAsync(parts);
            return 0;
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    public static double Median(IEnumerable<double> values) => Deaths.Median([.. values]);

    private async Task PrintAsync(string[] parts)
    {
        if (parts.Contains("jetstream"))
        {
            using var nats = await NatsCluster.StartAsync();
            await using var peer = await StartPeerAsync(StreamKind.JetStream, nats.Url);
            await CompareRatesAsync(peer);
        }

        if (parts.Contains("memory") || parts.Contains("subscribers"))
        {
            await using var peer = await StartPeerAsync(StreamKind.Memory, nats: null);
            if (parts.Contains("memory"))
            {
                await CompareRatesAsync(peer);
                await CompareAsync("events a second, each on a new stream", peer, static side => side.MeasureNewStreamsAsync(NewStreams));
            }

            foreach (var subscribers in parts.Contains("subscribers") ? [1, 10, 1000] : Array.Empty<int>())
            {
                await CompareAsync($"deliveries a second to {subscribers} subscribers", peer, side => side.MeasureDeliveriesAsync(subscribers));
            }
        }

        if (parts.Contains("backlog"))
        {
            await ours.PrintDrainsAsync();
            await ours.PrintNeighboursAsync();
        }

        foreach (var streams in parts.Contains("many") ? [NewStreams, 10 * NewStreams] : Array.Empty<int>())
        {
            Console.WriteLine($"{streams} new streams get {await ours.MeasureNewStreamsAsync(streams):0} events a second.");
        }

        if (parts.Contains("stuck"))
        {
            await ours.PrintStuckAsync(NewStreams, rounds);
        }
    }

    private Task<StreamCluster> StartPeerAsync(StreamKind kind, string? nats)
    {
        Console.WriteLine($"| What | here | {kind} | ratio |\n|---|---:|---:|---:|");
        return StreamCluster.StartAsync(kind, nats, folder, cancellationToken);
    }

    private async Task CompareRatesAsync(StreamCluster peer)
    {
        foreach (var size in new[] { StreamCluster.SmallBody, 3000 })
        {
            await CompareAsync($"events of {size} bytes a second, from {StreamCluster.Publishers} publishers", peer, side => side.MeasureRateAsync(size));
        }

        await CompareAsync("one event, from publisher to consumer, ms", peer, static side => side.MeasureSingleAsync());
    }

    private async Task CompareAsync(string row, StreamCluster peer, Func<StreamCluster, Task<double>> measure)
    {
        List<(double Ours, double Peer)> pairs = [];
        while (pairs.Count < rounds)
        {
            pairs.Add((await measure(ours), await measure(peer)));
        }

        var here = Median(pairs.Select(static pair => pair.Ours));
        var there = Median(pairs.Select(static pair => pair.Peer));
        Console.WriteLine($"| {row} | {here:0.#} | {there:0.#} | {Median(pairs.Select(static pair => pair.Ours / pair.Peer)):0.00} |");
    }
}
