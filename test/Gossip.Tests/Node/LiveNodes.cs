using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>Real nodes on loopback with the fastest timing.</summary>
internal static class LiveNodes
{
    public static GossipOptions Options(Action<GossipOptions>? change = null)
    {
        var options = new GossipOptions { BindAddress = "127.0.0.1:0", Profile = GossipProfile.Local, SilenceTimeout = Awaiting.Silence };
        change?.Invoke(options);
        return options;
    }

    public static Task<GossipNode> StartAsync(Action<GossipOptions>? change = null) =>
        GossipNode.StartAsync(Options(change), cancellationToken: TestContext.Current.CancellationToken);

    /// <summary>Starts a node that joins through another, and waits until they know each other.</summary>
    public static async Task<GossipNode> StartAsync(GossipNode seed, Action<GossipOptions>? change = null)
    {
        var node = await StartAsync(options =>
        {
            options.Seeds.Add(seed.Address());
            change?.Invoke(options);
        });
        await seed.SeesAsync(node.Id, MemberState.Alive);
        await node.SeesAsync(seed.Id, MemberState.Alive);
        return node;
    }

    public static string Address(this GossipNode node) => node.View.Local.Address.ToString();

    /// <summary>Waits until a member has answered a new probe. Its state alone proves little, because these nodes tolerate a long silence.</summary>
    public static Task ProbesAsync(this GossipNode node, GossipNode other)
    {
        var (probes, sent) = (node.Runtime.Probes, node.Runtime.Probes.Sent);
        return Awaiting.UntilAsync(() => probes.Sent > sent + 1 && probes.Probed == other.Id && probes.RoundTrip is not null);
    }

    public static Task SeesAsync(this GossipNode node, NodeId id, MemberState state) =>
        Awaiting.UntilAsync(() => node.View.Find(id)?.State == state);
}
