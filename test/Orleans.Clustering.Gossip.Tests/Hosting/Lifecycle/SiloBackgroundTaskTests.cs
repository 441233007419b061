using Gossip;
using Gossip.Hosting;
using Gossip.Tests.Node;
using Gossip.Tests.Security;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

[Real]
public sealed class SiloBackgroundTaskTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(typeof(InvalidOperationException))]
    [InlineData(typeof(OperationCanceledException))] // such as a timeout
    public async Task Task_that_ends_with_an_error_is_logged_and_fails_the_liveness_check(Type error)
    {
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAsync();
        using var log = new LogLines();
        using var task = new Work(node, log, _ => throw (Exception)Activator.CreateInstance(error)!);

        await task.OnStart(Token);

        Assert.Contains(nameof(Work), await log.FirstAsync("has ended with an error"), StringComparison.Ordinal);
        var check = new GossipLivenessCheck(node);
        var health = await check.CheckHealthAsync(new() { Registration = new("live", check, failureStatus: null, tags: null) }, Token);
        Assert.Equal(HealthStatus.Unhealthy, health.Status);
    }

    [Fact]
    public async Task Logger_that_throws_does_not_end_the_task()
    {
        using var log = new LogLines(static _ => throw new InvalidOperationException());
        var hasContinued = false;
        await using var node = GossipNode.Create(new());
        using var task = new Work(node, log, logger =>
        {
            logger.Log(LogLevel.Warning, default, "a finding", exception: null, static (text, _) => text);
            hasContinued = true;
        });

        await task.OnStart(Token);
        await task.OnStop(Token);

        Assert.True(hasContinued);
    }

    private sealed class Work(GossipNode node, ILogger logger, Action<ILogger> run) : SiloBackgroundTask(node, new(logger))
    {
        protected override Task RunAsync()
        {
            run(_logger);
            return Task.CompletedTask;
        }
    }
}
