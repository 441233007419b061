using Gossip.Tests.Node;
using Gossip.Tests.Security;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Hostile;

/// <summary>Tests a peer that answers probes but reads nothing from its stream.</summary>
[Real]
public sealed class StalledPeerTests
{
    private const int Type = 300;
    private const int LargeSize = 1024 * 1024;
    private const int Attempts = 40;
    private static readonly SendOptions Short = new() { Timeout = TimeSpan.FromMilliseconds(50) };

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Sends_to_a_stalled_peer_fail_and_others_are_served()
    {
        await using var tap = new WireTap();
        await using var cluster = new LocalCluster();
        var a = await cluster.AddAloneAsync(options => options.AdvertiseAddress = tap.Address);
        tap.LeadTo(a.Runtime.Sockets.LocalEndpoint.ToIPEndPoint());
        var stalled = await cluster.JoinAsync(a);
        var well = await cluster.JoinAsync(a);
        await a.Messages.SendAsync(Target.Node(stalled.Id), Type, MessagePayload.FromText("a stream to it"), Short, Cancellation);
        using var handler = well.Messages.Handle(Type, (_, _) => ValueTask.CompletedTask);
        tap.StreamsStand = true;

        var payload = MessagePayload.FromBytes(new byte[LargeSize]);
        for (var i = 0; i < Attempts; i++)
        {
            var result = await a.Messages.SendAsync(Target.Node(stalled.Id), Type, payload, Short, Cancellation);
            Assert.False(result.Succeeded);
        }

        // Its queue is bounded: most messages failed before they took memory.
        Assert.InRange(a.Runtime.Sockets.Counters.FrameBytesOut.Value, 0, (long)Attempts * LargeSize / 2);
        await Task.WhenAll(a.ProbesAsync(stalled), a.ProbesAsync(well));
        Assert.Equal(MemberState.Alive, a.View.Find(stalled.Id)!.State);
        Assert.Equal(MemberState.Alive, a.View.Find(well.Id)!.State);
        await well.AddTagAsync("served", Cancellation);
        await Awaiting.UntilAsync(() => a.View.Find(well.Id)!.HasTag("served"));
    }
}
