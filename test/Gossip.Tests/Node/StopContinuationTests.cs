using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Node;

[Real]
public sealed class StopContinuationTests
{
    /// <summary>A stop ends in the flow that ends last. A caller that stayed there and then blocked in a call to any node waited for itself.</summary>
    [Fact]
    public async Task Caller_of_a_stop_continues_outside_of_the_nodes_own_flows()
    {
        var node = GossipNode.Create(new GossipOptions());
        var strand = new Strand(Scheduler.For(TimeProvider.System), makesCalls: true);

        // An await of a task that has already ended stays where it is. So another thread may continue the stop only when the caller waits for it.
        var callerWaits = new TaskCompletionSource();
        var isStop = new AsyncLocal<bool>(change =>
        {
            if (change.CurrentValue && Strand.OfCall is null)
            {
                callerWaits.Task.Wait();
            }
        });

        await strand.Start(async () =>
        {
            isStop.Value = true;
            strand.Post(new WorkItem(callerWaits.SetResult));
            await node.StopAsync(TestContext.Current.CancellationToken);
            Assert.Null(Strand.OfCall);
        });
    }
}
