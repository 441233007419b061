using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Hostile;

/// <summary>Tests message handlers that throw, hang or block their thread. Membership must continue and a stop must end.</summary>
[Real]
public sealed class HandlerMisbehaviourTests
{
    private const int Type = 300;
    private const int Messages = 40;
    private const int Tags = 10;

    /// <summary>One thread for each handler that blocks its thread, and as many again for tests that run at the same time.</summary>
    private const int SpareThreads = 2 * Messages;

    private static readonly SendOptions BestEffort = new() { Delivery = Delivery.BestEffort };

    public enum Misbehaviour
    {
        Throws,
        ThrowsLater,
        NeverReturns,
        HoldsItsThread,
    }

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Misbehaviour.Throws)]
    [InlineData(Misbehaviour.ThrowsLater)]
    [InlineData(Misbehaviour.NeverReturns)]
    [InlineData(Misbehaviour.HoldsItsThread)]
    public async Task Misbehaving_handler_affects_neither_membership_nor_a_stop(Misbehaviour misbehaviour)
    {
        ThreadPool.GetMinThreads(out var workers, out var ports);
        ThreadPool.SetMinThreads(Math.Max(workers, SpareThreads), ports);
        await using var cluster = new LocalCluster();
        var other = await cluster.AddAloneAsync();
        var node = await cluster.JoinAsync(other, options => options.StopTimeout = TimeSpan.FromSeconds(1));
        using var release = new ManualResetEventSlim();
        var called = 0;
        using var handler = node.Messages.Handle(Type, (_, _) =>
        {
            Interlocked.Increment(ref called);
            return Misbehave(misbehaviour, release);
        });
        var worse = new List<ClusterChange>();
        var watching = Task.Run(async () =>
        {
            await foreach (var change in other.WatchAsync(Cancellation))
            {
                if (change.Current?.State is MemberState.Dead)
                {
                    worse.Add(change);
                }

                if (change.Current?.State is MemberState.Left)
                {
                    return;
                }
            }
        }, Cancellation);
        try
        {
            for (var i = 0; i < Messages; i++)
            {
                await other.Messages.SendAsync(Target.Node(node.Id), Type, MessagePayload.FromText("go"), BestEffort, cancellationToken: Cancellation);
            }

            await Awaiting.UntilAsync(() => Volatile.Read(ref called) > 0);
            await other.ProbesAsync(node);
            for (var i = 0; i < Tags; i++)
            {
                var count = i + 1;
                await node.AddTagAsync($"tag{i}", Cancellation);
                await Awaiting.UntilAsync(() => other.View.Find(node.Id)!.Tags.Count == count);
            }

            await node.StopAsync(Cancellation).InTime();
            await watching.InTime();
            Assert.True(worse.Count == 0, string.Join("; ", worse));
            Assert.Equal(GossipNodeState.Stopped, node.State);
        }
        finally
        {
            release.Set();
        }
    }

    private static ValueTask Misbehave(Misbehaviour misbehaviour, ManualResetEventSlim release)
    {
        switch (misbehaviour)
        {
            case Misbehaviour.Throws:
                throw new InvalidOperationException("a handler's own mistake");
            case Misbehaviour.ThrowsLater:
                return ThrowLaterAsync();
            case Misbehaviour.NeverReturns:
                return new ValueTask(new TaskCompletionSource().Task);
            default:
                release.Wait(CancellationToken.None);
                return default;
        }
    }

    private static async ValueTask ThrowLaterAsync()
    {
        await Task.Yield();
        throw new InvalidOperationException("a handler's own mistake");
    }
}
