using Xunit;

namespace Gossip.Tests.Messaging;

[Real]
public class TestClusterTests
{
    [Fact]
    public async Task Clock_does_not_run_away_from_a_slow_thread_of_the_test()
    {
        const int polls = 100;
        var cluster = TestCluster.Of(1);
        using var timer = cluster.Clock.CreateTimer(static _ => { }, null, TimeSpan.FromDays(1), Timeout.InfiniteTimeSpan);
        var (begun, release, count) = (new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously), new TaskCompletionSource(), 0);
        var slow = StarvedPool.OnOwnThreadAsync(() =>
        {
            begun.SetResult();
            release.Task.Wait();
        });
        await begun.Task;

        await cluster.RunUntil(() => ++count == polls);
        release.SetResult();
        await slow;

        Assert.Equal(0, cluster.Clock.GetTimestamp());
    }
}
