using Gossip.Tests.Security;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

[Real]
public sealed class SiloTaskTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Task_that_ends_with_an_error_is_logged()
    {
        using var log = new LogLines();
        using var task = new Work(log, static _ => throw new InvalidOperationException());

        await task.OnStart(Token);

        Assert.Contains(nameof(Work), await log.FirstAsync("has ended with an error"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Logger_that_throws_does_not_end_the_task()
    {
        using var log = new LogLines(static _ => throw new InvalidOperationException());
        var hasContinued = false;
        using var task = new Work(log, logger =>
        {
            logger.Log(LogLevel.Warning, default, "a finding", exception: null, static (text, _) => text);
            hasContinued = true;
        });

        await task.OnStart(Token);
        await task.OnStop(Token);

        Assert.True(hasContinued);
    }

    private sealed class Work(ILogger logger, Action<ILogger> run) : SiloTask(logger)
    {
        protected override Task RunAsync()
        {
            run(_logger);
            return Task.CompletedTask;
        }
    }
}
