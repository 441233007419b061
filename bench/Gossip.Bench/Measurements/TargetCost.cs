using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Globalization;

namespace Gossip.Bench.Measurements;

/// <summary>Measures calls through <c>Where</c> and <c>Least</c> beside calls to a tag with the same members. All nodes share this process.</summary>
internal static class TargetCost
{
    public const string Verb = "targets";

    public const string Usage = """
        targets MEMBERS     measures Target.Where and Target.Least beside a tag, among that many members on loopback
        """;

    private const int Rounds = 41;
    private static readonly TimeSpan Round = TimeSpan.FromMilliseconds(100);

    public static async Task MeasureAsync(int members, TextWriter output)
    {
        using var metrics = new MeterListener { InstrumentPublished = static (instrument, listener) => listener.EnableMeasurementEvents(instrument) };
        metrics.Start();
        List<GossipNode> nodes = [];
        try
        {
            await StartAsync(nodes, members + 1);
            var sender = nodes[0].Messages;
            await output.WriteLineAsync($"| Among {members} members | to a tag, µs | through the target, µs | ratio |\n|---|---:|---:|---:|");
            await CompareAsync("send to all, Where", SendAsync, static () => Target.Tag("match").Where("region", "eu"));
            await CompareAsync("request, Where", RequestAsync, static () => Target.Tag("match").Where("region", "eu"));
            await CompareAsync("request, Where with a predicate", RequestAsync, static () => Target.Tag("match").Where(static node => node.Tags.Count > 0));
            await CompareAsync("request, Least", RequestAsync, static () => Target.Least("jobs", Target.Tag("match")));
            await CompareAsync("request, both", RequestAsync, static () => Target.Least("jobs", Target.Tag("match").Where("region", "eu")));

            async Task SendAsync(Target target) => (await sender.SendAsync(target, "job")).EnsureHandled();

            Task RequestAsync(Target target) => sender.RequestAsync<string, string>(target, "job");
        }
        finally
        {
            await Task.WhenAll(nodes.Select(static node => node.DisposeAsync().AsTask()));
        }

        async Task CompareAsync(string row, Func<Target, Task> call, Func<Target> target)
        {
            List<(double ToTag, double Through)> rounds = [];
            for (var round = 0; round < Rounds; round++)
            {
                rounds.Add((await TimeAsync(() => call(Target.Tag("match"))), await TimeAsync(() => call(target()))));
            }

            var ratio = Median(rounds.Select(static round => round.Through / round.ToTag));
            var toTag = Median(rounds.Select(static round => round.ToTag));
            var through = Median(rounds.Select(static round => round.Through));
            await output.WriteLineAsync(string.Create(CultureInfo.InvariantCulture, $"| {row} | {toTag:0} | {through:0} | {ratio:0.00} |"));
        }
    }

    private static double Median(IEnumerable<double> values) => values.Order().ElementAt(Rounds / 2);

    private static async Task<double> TimeAsync(Func<Task> call)
    {
        var calls = 0;
        var clock = Stopwatch.StartNew();
        for (; clock.Elapsed < Round; calls++)
        {
            await call();
        }

        return clock.Elapsed.TotalMicroseconds / calls;
    }

    private static async Task StartAsync(List<GossipNode> nodes, int count)
    {
        var key = GossipKeys.Generate();
        while (nodes.Count < count)
        {
            var options = new GossipOptions { ClusterName = Verb, BindAddress = "127.0.0.1:0", Profile = GossipProfile.Wan };
            options.EncryptionKeys.Add(key);
            options.Tags.Add("match");
            options.Metadata["region"] = "eu";
            options.Metadata["jobs"] = (nodes.Count % 3).ToString(CultureInfo.InvariantCulture);
            if (nodes is [var seed, ..])
            {
                options.Seeds.Add(seed.View.Local.Address.ToString());
            }

            var node = GossipNode.Create(options);
            nodes.Add(node);
            node.Messages.Handle<string>(static (_, _, _) => default);
            node.Messages.HandleRequest<string, string>(static (job, _, _) => new(job));
            await node.StartAsync();
        }

        await nodes[0].WaitForViewAsync(view => view.WithMetadata("jobs").Count() == count);
    }
}
