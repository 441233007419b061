using System.Diagnostics;
using Gossip.Tests.Messaging;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Tests when a silo ends because it reaches no majority.</summary>
[Real]
public sealed class MajorityMonitorTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(2);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Silo_without_a_majority_ends_only_if_the_option_is_set()
    {
        await using var cluster = await Providers.StartAsync(1);
        var (ended, unset) = (new Errors(), new Errors());
        await using var silo = await StartAsync(cluster, ended, Limit);
        await using var other = await StartAsync(cluster, unset, null);

        var sinceBeforeStop = Stopwatch.StartNew(); // the majority is lost at some moment of the stop
        await cluster.Handle(0).Node.StopAsync(new CancellationToken(canceled: true));
        await ended.First.WaitAsync(Token);

        Assert.InRange(sinceBeforeStop.Elapsed, Limit / 2, TimeSpan.MaxValue);
        Assert.False(unset.First.IsCompleted);
    }

    [Fact]
    public async Task Loss_just_after_a_successful_read_is_reported_within_the_limit()
    {
        var clock = new TestClock();
        var reads = 0;
        await MajorityMonitor.WaitForLossAsync(Limit, ReadAsync, clock, Token).InTime();

        Assert.InRange(clock.GetElapsedTime(0), Limit / 2, Limit);

        Task<bool> ReadAsync(TimeSpan timeout)
        {
            clock.Advance(timeout); // a failed read uses all of its time
            return Task.FromResult(reads++ == 0);
        }
    }

    /// <summary>Another silo loses its only voter at the same time. When that one ends, the silo with a majority had the same time to end by mistake.</summary>
    [Fact]
    public async Task Silo_that_reaches_two_of_three_voters_stays()
    {
        await using var whole = await Providers.StartAsync(3);
        await using var single = await Providers.StartAsync(1);
        var (spared, ended) = (new Errors(), new Errors());
        await using var silo = await StartAsync(whole, spared, Limit);
        await using var other = await StartAsync(single, ended, Limit);
        await Awaiting.UntilAsync(async () => await silo.Node.GetTableStatusAsync(Token) is { Voters.Length: 3, Diagnosis: "" });

        await whole.Handle(2).Node.StopAsync(new CancellationToken(canceled: true));
        await single.Handle(0).Node.StopAsync(new CancellationToken(canceled: true));
        await ended.First.WaitAsync(Token);

        Assert.False(spared.First.IsCompleted);
    }

    [Theory]
    [InlineData(5, 3, 3)]
    [InlineData(20, 3, 18)]
    [InlineData(5, 1, -2)] // no time is short enough
    public void Longest_time_ends_a_silo_before_others_activate_its_grains(int probeTimeout, int missedProbes, int seconds) => Assert.Equal(
        TimeSpan.FromSeconds(seconds),
        MajorityMonitor.GetMaxStopWithoutMajorityAfter(
            new ClusterMembershipOptions { ProbeTimeout = TimeSpan.FromSeconds(probeTimeout), NumMissedProbesLimit = missedProbes }));

    [Fact]
    public void Longest_time_follows_the_shortest_probe_timeout() => Assert.Equal(
        TimeSpan.FromSeconds(6),
        MajorityMonitor.GetMaxStopWithoutMajorityAfter(
            new ClusterMembershipOptions { MinProbeTimeout = TimeSpan.FromSeconds(4) }));

    private static async Task<ProviderHandle> StartAsync(LocalCluster cluster, IFatalErrorHandler errors, TimeSpan? limit)
    {
        var silo = ProviderHandle.Silo(
            cluster.Name,
            options =>
            {
                Providers.Configure(options, [cluster.Handle(0).Address]);
                options.Table!.Votes = false;
                options.StopWithoutMajorityAfter = limit;
            },
            services: services => services.AddSingleton(errors));
        await silo.Table.InitializeMembershipTable(true);
        await silo.Part<MajorityMonitor>().OnStart(Token);
        return silo;
    }

    /// <summary>Orleans would end the process.</summary>
    private sealed class Errors : IFatalErrorHandler
    {
        private readonly TaskCompletionSource _first = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task First => _first.Task;

        public bool IsUnexpected(Exception exception) => false;

        public void OnFatalException(object? sender, string? context, Exception? exception) => _first.TrySetResult();
    }
}
