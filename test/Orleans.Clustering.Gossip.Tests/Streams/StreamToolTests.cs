using System.Text.Json;
using Gossip;
using Gossip.Coordination;
using Gossip.Tests;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Orleans.Serialization;
using Orleans.Streaming.Gossip;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests.Streams;

/// <summary>The tool as a process, which finds and mends stuck streams.</summary>
[Real]
public sealed class StreamToolTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Waiting_events_are_listed_shown_skipped_and_discarded()
    {
        await using var site = await StreamSite.StartAsync();
        site.Break("bad");
        await site.Implicit("bad").OnNextBatchAsync([10, 11, 12]);
        await Task.WhenAll(StreamSite.Numbers(30).Select(number => site.Implicit($"bad{number}").OnNextAsync(number)));
        await Awaiting.UntilAsync(async () => (await site.Backlog.ListAsync(null, Token)).Count(static each => each.Error is not null) == 31);

        var listed = await RunAsync(site, "streams");
        Assert.Matches(@"\nevents +implicit-reader +31 +33 [^\n]*\n\nThe oldest 20 of 31:\nPROVIDER .*LAST ERROR\n", listed);
        Assert.Matches(@"LAST ERROR\nevents +implicit-reader +bad +implicitreader +3 +\d+ +\d+ s +InvalidOperationException: poison", listed);
        var json = JsonElement.Parse(await RunAsync(site, "streams --json"));
        Assert.Equal((31, "bad"), (json.GetProperty("streams").GetArrayLength(), json.GetProperty("streams")[0].GetProperty("stream").GetString()));

        Assert.Matches(@"(?s)""value"":10.*Nothing was removed", await RunAsync(site, "streams skip implicit-reader bad", exitCode: 1));
        Assert.Matches(@"(?s)""value"":10.*was removed for implicitreader", await RunAsync(site, "streams skip implicit-reader bad --yes"));
        var shown = (await RunAsync(site, "streams show implicit-reader bad")).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal([11, 12], shown.Select(static line => JsonElement.Parse(line).GetProperty("value").GetInt32()));

        Assert.Matches(@"Nothing was removed.*\(32\)", await RunAsync(site, "streams discard implicit-reader", exitCode: 1));
        Assert.Matches(@"\(32\) were removed", await RunAsync(site, "streams discard implicit-reader --yes"));
        Assert.Equal(0, await site.CountEntriesAsync());
    }

    [Fact]
    public async Task Event_that_has_waited_for_a_minute_is_named_by_the_health_check_and_the_doctor()
    {
        await using var site = await StreamSite.StartAsync();
        using var counts = new EventCounts(site.Node);
        var health = site.Cluster.Service<HealthCheckService>(site.Cluster.Test.Silos[0]);
        var serializer = site.Cluster.Service<Serializer>(site.Cluster.Test.Silos[0]);
        var stream = site.Implicit("bad").StreamId;
        var publishedAt = (long)HybridTimestamp.ToMicros(TimeProvider.System.GetUtcNow().AddSeconds(-61));
        StoredBatch[] batches = [StoredBatch.Create(serializer, stream, [0], context: null)];
        var old = new RequeuedEntry(Place: 1, publishedAt, serializer.SerializeToArray(batches));
        site.Break("bad");

        await site.Store.Queues.AppendAsync(new([new(Partitions.KeyOf(StreamSite.Provider, Partitions.Of(stream)), old.Encode())], Limit: 4096), Token);

        await Awaiting.UntilAsync(async () => (await StreamSite.DescribeAsync(health)).Contains("poison", StringComparison.Ordinal));
        Assert.Equal(HealthStatus.Degraded, (await health.CheckHealthAsync(Token)).Status);
        Assert.InRange(counts.Read("backlog.age", ImplicitReader.Namespace), 61, 600);
        Assert.Matches(
            @"PROBLEM +streams: The stream 'events/implicit-reader/bad' has waited \d+ s for the subscriber implicitreader",
            await RunAsync(site, "doctor", exitCode: 1));
        site.Mend();
        await Awaiting.UntilAsync(async () => !(await StreamSite.DescribeAsync(health)).Contains("has waited", StringComparison.Ordinal));
    }

    private static async Task<string> RunAsync(StreamSite site, string command, int exitCode = 0)
    {
        var options = site.Node.Options;
        var arguments = $"{command} -s {site.Node.View.Local.Address} -c {options.ClusterName} -o ServiceId={options.ServiceId} -t 1m";
        var result = await TestProcess.RunAsync(new("dotnet", [ExternalTableToolTests.Tool, .. arguments.Split(' ')]), input: null);
        Assert.True(result.ExitCode == exitCode, $"gossip {command}: {result}");
        return result.Output + result.Errors;
    }
}
