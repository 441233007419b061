using System.Collections.Concurrent;
using Docker.DotNet;
using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Containers;
using Gossip.Testcontainers;
using Xunit;
using static Team.Clusters;

namespace Team;

public sealed class FailureTests
{
    public static TheoryData<int> BusyRuns => [.. Enumerable.Range(1, int.Parse(Environment.GetEnvironmentVariable("GOSSIP_BUSY_RUNS") ?? "1"))];

    [Fact]
    public async Task Startup_task_that_fails_everywhere_is_named_in_the_first_lines()
    {
        var failure = await Three().WithVariable("InCode", "failing task").ReadFailureAsync();

        Assert.Contains("during its startup", failure);
        Assert.Contains("The price list is missing.", failure);
    }

    [Fact]
    public async Task Script_that_exits_at_once_is_named_although_the_test_waits_for_a_log_line()
    {
        var failure = await Three()
            .WithEntryScript("echo 'The licence has expired.' >&2; exit 3")
            .ConfigureContainers(static container => container.WithWaitStrategy(Wait.ForUnixContainer().UntilMessageIsLogged("Application started")))
            .ReadFailureAsync();

        Assert.Contains("exited with code 3", failure);
        Assert.Contains("The licence has expired.", failure);
    }

    [Fact]
    public async Task Crash_fails_the_wait_until_the_test_starts_the_silo_and_all_runs_reach_the_log()
    {
        var log = new ConcurrentQueue<string>();
        await using var cluster = await Three().WithLogs(log.Enqueue).StartAsync();
        var silo = await CrashOneAsync(cluster);

        var error = await Assert.ThrowsAsync<SiloClusterException>(() => cluster.WaitUntilSettledAsync(Token));
        Assert.Contains($"Silo {silo} exited", error.Message.Split('\n')[0]);
        Assert.Contains("The till is empty.", error.Message.Split('\n')[1]);

        await silo.StartAsync(Token);
        await cluster.WaitUntilSettledAsync(Token);
        Assert.True(silo.IsRunning);
        Assert.Null(silo.ExitCode);
        await silo.ReplaceAsync(silo.Container.Image.FullName, Token);
        await cluster.WaitUntilSettledAsync(Token);
        await cluster.DisposeAsync();

        Assert.Equal(3, log.Count(line => line.StartsWith($"[{silo}] ") && line.Contains("Application started")));
        Assert.Equal(5, log.Count(static line => line.Contains("Application started")));
        Assert.Contains(log, line => line.StartsWith($"[{silo}] Unhandled exception"));
    }

    [Fact]
    public async Task Crash_without_the_opt_in_lets_the_wait_succeed_and_shows_in_the_container()
    {
        await using var cluster = await SiloClusterBuilder.FromProject("Silo").WithSilo("ana").WithSilo("ben").WithSilo("cy")
            .ConfigureContainers(static container => container.WithCreateParameterModifier(static each => each.HostConfig!.LogConfig = new() { Type = "none" }))
            .StartAsync();
        var silo = await CrashOneAsync(cluster);

        await cluster.WaitUntilSettledAsync(Token);

        Assert.Equal(TestcontainersStates.Exited, silo.Container.State);
    }

    [Fact]
    public async Task Cancelled_partition_leaves_none()
    {
        await using var cluster = await Three().StartAsync();
        using var cancellation = new CancellationTokenSource(TimeSpan.FromMilliseconds(100));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => cluster.PartitionAsync(["cy"], cancellation.Token));

        await cluster.AddSiloAsync("dan", cancellationToken: Token);
        await cluster.WaitUntilSettledAsync(Token);
    }

    [Fact]
    public async Task Cancelled_start_leaves_nothing_in_the_engine()
    {
        using var docker = new DockerClientBuilder().Build();
        await using (var warm = Three().Build())
        {
            await warm.BuildImageAsync("Silo", cancellationToken: Token);
        }

        // These silos wait for a fourth one, so no machine is fast enough to finish the start.
        var silos = Three().WithVariable("Gossip__Table__InitialNodes", "4");
        var before = await ListAsync();
        foreach (var delay in (double[])[0.01, 0.5, 1.5, 2, 2.5, 3, 4])
        {
            using var cancellation = new CancellationTokenSource(TimeSpan.FromSeconds(delay));
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => silos.Build().StartAsync(cancellation.Token));
            Assert.Empty((await ListAsync()).Except(before));
        }

        async Task<string[]> ListAsync()
        {
            var containers = await docker.Containers.ListContainersAsync(new() { All = true }, Token);
            var images = await docker.Images.ListImagesAsync(new(), Token);
            var volumes = await docker.Volumes.ListAsync(Token);
            return
            [
                .. containers.Select(static each => each.ID),
                .. images.Select(static each => each.ID),
                .. volumes.Volumes.Select(static each => each.Name),
            ];
        }
    }

    /// <summary>
    /// Orleans' own probes need a minute, so the limit shows that the call has worked. The silos' code sets DeathVotes to more than that limit.
    /// </summary>
    [Theory]
    [MemberData(nameof(BusyRuns))]
    public async Task Quick_detection_ends_a_paused_and_an_isolated_silo_and_no_healthy_one_on_a_busy_machine(int run)
    {
        await using var cluster = Three().WithVariable("InCode", "production").WithQuickFailureDetection().Build();
        await cluster.BuildImageAsync("Silo", cancellationToken: Token);
        using var load = new BusyCores();
        await cluster.StartAsync(Token);

        await cluster["ben"].PauseAsync(Token);
        await SettleAsync("pause");
        await cluster.AssertGrainsLiveOnAsync("ana", "cy");
        await cluster["ben"].KillAsync(Token);
        await cluster["ben"].StartAsync(Token);
        await cluster.WaitUntilSettledAsync(Token);

        await using var partition = await cluster.PartitionAsync(["cy"], Token);
        await SettleAsync("partition");
        await cluster.AssertGrainsLiveOnAsync("ana", "ben");

        async Task SettleAsync(string fault)
        {
            var start = TimeProvider.System.GetTimestamp();
            await cluster.WaitUntilSettledAsync(Token).WaitAsync(TimeSpan.FromSeconds(29), Token);
            TestContext.Current.TestOutputHelper!.WriteLine(
                $"The {fault} of run {run} has settled after {TimeProvider.System.GetElapsedTime(start).TotalSeconds:F1} s.");
            Assert.All(cluster.Silos, static silo => Assert.True(silo.IsRunning));
        }
    }

    private static async Task<SiloContainer> CrashOneAsync(SiloCluster cluster)
    {
        var clerk = cluster.NewClerk();
        var silo = cluster[await clerk.GetSiloAsync()];
        await clerk.CrashAsync();
        var exitCode = await silo.Container.GetExitCodeAsync(Token);

        Assert.False(silo.IsRunning);
        Assert.Equal(exitCode, silo.ExitCode);
        return silo;
    }

    private sealed class BusyCores : IDisposable
    {
        private volatile bool _hasEnded;

        public BusyCores()
        {
            for (var core = 0; core < Environment.ProcessorCount; core++)
            {
                new Thread(Spin) { IsBackground = true }.Start();
            }
        }

        public void Dispose() => _hasEnded = true;

        private void Spin()
        {
            while (!_hasEnded)
            {
                Thread.SpinWait(1000);
            }
        }
    }
}
