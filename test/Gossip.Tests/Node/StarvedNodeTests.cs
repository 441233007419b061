using Gossip.Runtime;
using Gossip.Silos;
using Gossip.Swim;
using Gossip.Tests.Swim;
using Gossip.Tests.Wire;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>Gossip and the notices of silos, in a process whose thread pool runs nothing at all.</summary>
[Real]
public sealed class StarvedNodeTests
{
    [Theory]
    [InlineData(nameof(Probes_go_on_without_a_datagram_reader))]
    [InlineData(nameof(Frame_that_waits_for_a_slot_is_queued))]
    [InlineData(nameof(Dead_silo_gets_its_notice))]
    public Task Node_needs_no_thread_pool(string scenario) => StarvedPool.InOwnProcessAsync(typeof(StarvedNodeTests), scenario);

    internal static async Task Probes_go_on_without_a_datagram_reader()
    {
        await using var cluster = new LocalCluster(static options => options.TcpOnly = true);
        await cluster.FormAsync(2);
        await cluster.QuietAsync();
        var counters = cluster[0].Runtime.Sockets.Counters;

        await StarvedPool.DuringAsync(() =>
        {
            var before = counters.FramesOut.Value;
            StarvedPool.WaitUntil(() => counters.FramesOut.Value >= before + 10);
        });
    }

    internal static async Task Frame_that_waits_for_a_slot_is_queued()
    {
        var options = TestNodes.Options('a');
        await using var pump = new Pump(new KeptTransport(), options, TimeProvider.System);
        var large = new byte[PacketComposer.MaxFrameSize(options) + 1];
        TestPacket.Of(TestNodes.Instance('b'), (ref WireWriter _) => { }).CopyTo(large, 0);
        using var connectionEnds = new CancellationTokenSource();

        await StarvedPool.DuringAsync(() =>
        {
            var queueing = Task.CompletedTask;
            while (queueing.IsCompleted)
            {
                queueing = pump.OnFrameAsync(new KeptConnection(1), large, connectionEnds.Token).AsTask();
            }

            pump.Start();
            StarvedPool.WaitUntil(() => queueing.IsCompletedSuccessfully);
        });
    }

    internal static async Task Dead_silo_gets_its_notice()
    {
        const string Living = "127.0.0.1:11111@1";
        const string Dead = "127.0.0.1:11112@1";
        await using var cluster = new LocalCluster();
        var sender = await cluster.AddAsync(static options => options.Metadata[SiloMetadata.AddressKey] = Living);
        var receiver = await cluster.AddAsync(static options => options.Metadata[SiloMetadata.AddressKey] = Dead);
        await cluster.FormedAsync();
        var membership = new Dictionary<string, MessageHostState> { [Living] = MessageHostState.Active, [Dead] = MessageHostState.Dead };

        await StarvedPool.DuringAsync(() =>
        {
            // Without a token, this is the task that the notice completes, and no continuation of it.
            var notice = receiver.Messages.HostLink.WaitForDeathNoticeAsync(CancellationToken.None);
            sender.Messages.HostLink.Follow(membership);
            StarvedPool.WaitUntil(() => notice.IsCompleted);
        });
    }
}
