using System.Net.Sockets;
using Gossip;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Hosting;
using Orleans.Runtime.Placement;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>The friend or the stranger, who tries each way.</summary>
/// <param name="Node">The node that sends.</param>
/// <param name="Silo">Its silo. A caller without the key has none.</param>
/// <param name="Client">Gets a client of Orleans.</param>
/// <param name="Key">The key, or null.</param>
internal sealed record Caller(GossipNode Node, IHost? Silo, Func<Task<IHost>> Client, string? Key)
{
    public async Task UseSiloPortAsync(GuardedSite site)
    {
        if (Silo is not null)
        {
            await CallGrainAsync(Silo, site, "silo port");
            return;
        }

        // Orleans answers each connection that reaches it.
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(site.Silo.Address().Endpoint);
        await socket.SendAsync(new byte[sizeof(int)]);
        if (await socket.ReceiveAsync(new byte[1]).InTime() > 0)
        {
            await site.Hits.AddAsync("silo port");
        }
    }

    public async Task UseGatewayAsync(GuardedSite site) => await CallGrainAsync(await Client(), site, "gateway");

    public async Task JoinAsync(GuardedSite site, string url, string way)
    {
        await using var node = await GossipNode.StartAsync(site.OptionsOfClientNode(Key));
        if ((await node.JoinAsync([url])).Single().Succeeded)
        {
            await site.Hits.AddAsync(way);
        }
    }

    private static Task CallGrainAsync(IHost from, GuardedSite site, string way)
    {
        RequestContext.Set(IPlacementDirector.PlacementHintKey, site.Silo.Address());
        return from.Get<IGrainFactory>().GetGrain<IVisitedGrain>(Guid.NewGuid()).VisitAsync(way);
    }
}

internal interface IVisitedGrain : IGrainWithGuidKey
{
    Task VisitAsync(string way);
}

internal sealed class VisitedGrain(Hits hits) : Grain, IVisitedGrain
{
    public Task VisitAsync(string way) => hits.AddAsync(way).AsTask();
}
