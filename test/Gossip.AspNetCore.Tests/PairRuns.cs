using System.Globalization;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Samples;

namespace Gossip.AspNetCore.Tests;

/// <summary>Runs two nodes for each pair of transports. All pairs run at the same time, because each mostly waits.</summary>
public sealed class PairRuns
{
    private readonly Dictionary<(Way, Way), Task> _runs;

    public PairRuns()
    {
        using var _ = ExecutionContext.SuppressFlow(); // a run belongs to no test: the context of one would end before it
        _runs = All.ToDictionary(static pair => pair, static pair => Task.Run(() => RunAsync(pair.One, pair.Other)));
    }

    public static IEnumerable<(Way One, Way Other)> All =>
        from one in Enum.GetValues<Way>() from other in Enum.GetValues<Way>() where one <= other select (one, other);

    /// <summary>The run of a pair, which fails as a test does.</summary>
    public Task Of(Way one, Way other) => _runs[(one, other)];

    private static async Task RunAsync(Way one, Way other)
    {
        await using var cluster = new LocalCluster();
        var ports = FreePorts.Find(2);
        var hasTls = one == Way.Tls || other == Way.Tls;
        var (first, seed) = await StartAsync(cluster, one, hasTls, ports[0], null);
        var (second, _) = await StartAsync(cluster, other, hasTls, ports[1], seed);
        await cluster.FormedAsync();
        await WebNode.TalkAsync(first, second);
        await WebNode.TalkAsync(second, first);
        await TellAsync(first, second);
        await TellAsync(second, first);

        var server = cluster.Hosts<WebNode>().SingleOrDefault(host => host.Node == second);
        await cluster.KillAsync(second);
        await (server?.KillServerAsync() ?? Task.CompletedTask);
        await Awaiting.UntilAsync(() => first.View.Find(second.Id)!.State == MemberState.Dead);

        var (again, _) = await StartAsync(cluster, other, hasTls, ports[1], seed);
        await cluster.FormedAsync();
        await WebNode.TalkAsync(first, again);
    }

    /// <summary>Starts a node with a single transport. Returns it with the address that other nodes use as their seed.</summary>
    private static async Task<(GossipNode Node, string Address)> StartAsync(LocalCluster cluster, Way way, bool hasTls, int port, string? seed)
    {
        var address = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{port}");
        if (way is Way.WebSocket or Way.Http)
        {
            var web = await WebNode.StartAsync(cluster.Name, seed, Configure, $"{(way == Way.Http ? "http" : "ws")}://{address}/gossip", port);
            return (cluster.Adopt(web.Node, web), web.Url);
        }

        var options = new GossipOptions { ClusterName = cluster.Name, BindAddress = address, TcpOnly = way is not Way.Udp };
        options.Web.Token = WebNode.Token;
        Configure(options);
        if (seed is not null)
        {
            options.Seeds.Add(seed);
        }

        var node = cluster.Adopt(GossipNode.Create(options));
        WebNode.Answer(node);
        await node.StartAsync(WebNode.Cancel);
        return (node, address);

        void Configure(GossipOptions options)
        {
            options.Profile = GossipProfile.Lan; // so many nodes at once keep a machine busy, and a slow one is not to be taken for a dead one
            options.Tls = hasTls ? TestAuthority.Common.Options() : null;
        }
    }

    private static async Task TellAsync(GossipNode from, GossipNode to)
    {
        await from.UpdateAsync(static update => update.Set("state", "busy"), WebNode.Cancel);
        await Awaiting.UntilAsync(() => to.View.Find(from.Id)!.Metadata.TryGetValue("state", out var state) && state.ToString() == "busy");
    }
}
