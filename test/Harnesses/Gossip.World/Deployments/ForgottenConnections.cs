using System.Buffers;
using Microsoft.Extensions.Caching.Distributed;

namespace Gossip.World;

/// <summary>A connection that a firewall has forgotten fails no call. A pause or a loss of packets looks similar, and must break no stream.</summary>
internal sealed class ForgottenConnections
{
    private const int Counted = 212;
    private const int Echo = 213;

    /// <summary>The default timeout of messages and of the store without Orleans.</summary>
    private const double Seconds = 5;

    private readonly Deployment _cluster;
    private int _handled;

    private ForgottenConnections(Deployment cluster)
    {
        _cluster = cluster;
        cluster.IsIdle = true;
        cluster.Instances.ForEach(instance => AddHandlers(instance.Node));
    }

    private NodeWorld World => _cluster.World;

    public static Task CallMembersAsync(Deployment cluster) => new ForgottenConnections(cluster).CallAsync(cluster[1].Node, cluster[0].Node);

    public static async Task CallFromClientAsync(Deployment cluster)
    {
        var scenario = new ForgottenConnections(cluster);
        var client = cluster.StartClient().Node;
        scenario.AddHandlers(client);
        await cluster.World.PassAsync(3);
        await scenario.CallAsync(client, cluster[0].Node);
        foreach (var member in cluster.Instances)
        {
            await scenario.DemandAsync("a message to a client", () => scenario.SendAsync(member.Node, client));
        }
    }

    public static Task UseCacheAsync(Deployment cluster)
    {
        var scenario = new ForgottenConnections(cluster);
        return scenario.DemandAsync("the cache", () => Task.WhenAll(Enumerable.Range(0, 10).Select(key => SetAndGetAsync($"{key}"))));

        async Task SetAndGetAsync(string key)
        {
            var value = $"{cluster.World.Time.Now}";
            await cluster[0].Process.Get<IDistributedCache>().SetStringAsync(key, value);
            Demand(await cluster[1].Process.Get<IDistributedCache>().GetStringAsync(key) == value, "the cache has lost an entry");
        }
    }

    public static async Task KeepStreamAsync(Deployment cluster)
    {
        var world = new ForgottenConnections(cluster).World;
        world.Network.BacksOff = true;
        await using var stream = await cluster[0].Node.Streams.OpenAsync(cluster[1].Node.Id, Echo);
        await world.PassAsync(2);
        await Task.WhenAll(cluster.Faults.PauseAsync(cluster[1].Process, 20), EchoAsync(stream));

        // TCP retransmits after 6.2 and 12.6 s, so new connections work long before the old one does.
        await world.PassAsync(2);
        await Task.WhenAll(cluster.Faults.CutAsync([cluster[0].Machine], [cluster[1].Machine], 7), EchoAsync(stream));
        await world.PassAsync(60);
        await EchoAsync(stream);

        await world.PassAsync(2);
        world.Network.ForgetConnections();
        var echo = EchoAsync(stream);
        await world.UntilAsync(45, () => echo.IsCompleted);
        Demand(echo.Exception?.InnerException is StreamAbortedException, "a stream on a forgotten connection is not aborted");
    }

    private static void Demand(bool condition, string violation)
    {
        if (!condition)
        {
            throw new ViolationException("forgotten", violation);
        }
    }

    private static async Task EchoAsync(GossipStream stream)
    {
        await stream.Output.WriteAsync(new byte[] { 7 });
        var read = await stream.Input.ReadAsync();
        Demand(read.Buffer.ToArray() is [7], "a stream has lost a byte");
        stream.Input.AdvanceTo(read.Buffer.End);
    }

    private void AddHandlers(GossipNode node)
    {
        node.Messages.HandleInline(Counted, (_, _) => _handled++);
        node.Messages.HandleRequest(Echo, static (context, _) => new(context.Payload));
        node.Streams.Handle(Echo, static async (stream, token) => await stream.Input.CopyToAsync(stream.Output, token));
    }

    private async Task CallAsync(GossipNode from, GossipNode to)
    {
        await DemandAsync("a message", () => SendAsync(from, to));
        await DemandAsync("a large request", async () => await from.Messages.RequestAsync(to.Id, Echo, MessagePayload.FromBytes(new byte[1 << 20])));
        await DemandAsync("a new stream", async () =>
        {
            await using var stream = await from.Streams.OpenAsync(to.Id, Echo);
            await EchoAsync(stream);
        });
        await DemandAsync("a write", () => from.Store.SetAsync("forgotten", MessagePayload.FromText("a")));
        await DemandAsync("a read", () => from.Store.GetAsync("forgotten"));

        await using var changes = from.Store.WatchAsync("watched").GetAsyncEnumerator();
        await DemandAsync("a watch", async () =>
        {
            var change = changes.MoveNextAsync();
            await to.Store.SetAsync("watched", MessagePayload.FromText("a"));
            await change;
        });
    }

    private async Task SendAsync(GossipNode from, GossipNode to)
    {
        var before = _handled;
        var result = await from.Messages.SendAsync(Target.Node(to.Id), Counted, MessagePayload.Empty);
        Demand(result.Succeeded && _handled == before + 1, $"a message was handled {_handled - before} times: {string.Join(", ", result.Targets)}");
    }

    /// <summary>Makes a call once, which opens its connections, and again when those are forgotten.</summary>
    private async Task DemandAsync(string name, Func<Task> call)
    {
        await call();
        await World.PassAsync(World.Between(6, 8));
        World.Note($"a firewall forgets all connections before {name}");
        World.Network.ForgetConnections();
        await World.PassAsync(0.01); // a stream that opens in the same moment fails, like an open one
        var calling = call();
        if (!await World.UntilAsync(Seconds, () => calling.IsCompleted))
        {
            World.Fail(new ViolationException("forgotten", $"{name} takes more than {Seconds} s"));
        }

        await calling;
        World.Note($"{name} has succeeded");
        await World.PassAsync(5);
    }
}
