using Gossip;
using Gossip.Primitives;
using Gossip.Tests.Transport;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

internal static class Lifelines
{
    /// <summary>
    /// Waits until a node could prove the end of a silo. The first answer on a liveness connection starts a check of datagrams, which shows that.
    /// </summary>
    public static Task UntilWatchingAsync(this GossipNode node, GossipNode silo) => Awaiting.UntilAsync(() => node.Runtime.Pump.CallAsync(
        (engine, _) => engine.Table.TryFind(silo.Id, out var member) && member.Path.CheckStarted != Instant.Zero && member.Path.LastAnswer != Instant.LongAgo,
        TestContext.Current.CancellationToken));

    /// <summary>
    /// Ends a node's answers before a test kills it. A process loses them together with its liveness connections, but a node that is disposed would go on
    /// answering probes, and on a busy machine long enough to void the proof.
    /// </summary>
    public static async Task FallSilentAsync(this GossipNode node) => await node.Runtime.Pump.DisposeAsync();
}
