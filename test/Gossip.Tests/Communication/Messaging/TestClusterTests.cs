using Xunit;

namespace Gossip.Tests.Messaging;

[Real]
public class TestClusterTests
{
    [Fact]
    public async Task Clock_does_not_run_away_from_a_slow_thread_of_the_test()
    {
        const int polls = 100;
        var cluster = MessagingCluster.Of(1);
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

    [Fact]
    public async Task Clock_does_not_run_away_from_a_call_that_has_ended_but_not_resumed_its_caller()
    {
        const int polls = 20;
        var cluster = MessagingCluster.Of(2);
        using var timer = cluster.Clock.CreateTimer(static _ => { }, null, TimeSpan.FromDays(1), Timeout.InfiniteTimeSpan);
        var (ended, release, count) = (new TaskCompletionSource<long>(), new TaskCompletionSource(), 0);
        var sending = cluster.Nodes[0].Messages.SendAsync(
            Target.Node(cluster.Nodes[1].Id),
            MessagingCluster.Type,
            MessagePayload.FromBytes(new byte[1]),
            cancellationToken: TestContext.Current.CancellationToken)
                .AsTask();

        // Without the test's execution context, like a thread that loses its core just before it reaches the caller.
        sending.GetAwaiter().UnsafeOnCompleted(() =>
        {
            ended.SetResult(cluster.Clock.GetTimestamp());
            release.Task.Wait();
        });

        await cluster.RunUntil(() => ended.Task.IsCompleted && ++count == polls);
        release.SetResult();

        Assert.Equal(await ended.Task, cluster.Clock.GetTimestamp());
    }
}
