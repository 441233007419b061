using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Gossip.Hosting;
using Gossip.Primitives;
using Gossip.Testing;
using Gossip.Tests.Security;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>Whole nodes on networks that pass connections and drop datagrams.</summary>
[Real]
public sealed class BlockedUdpLoggerTests
{
    private const int Type = MessageTypeNumber.FirstUser;
    private const string Blocked = "UDP is blocked";

    private static readonly SendOptions BestEffort = new() { Delivery = Delivery.BestEffort };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Block_and_its_end_are_reported_once()
    {
        using var log = new LogLines();
        await using var cluster = await GossipTestCluster.StartAsync(["a", "b"], null, log, Token);
        var (a, b) = (cluster["a"], cluster["b"]);
        cluster.Loss = 1;
        await cluster.UntilAsync(() => a.View.Local.TcpOnly && b.View.Local.TcpOnly, cancellationToken: Token);
        await cluster.RunAsync(TalkAsync(a, b), Token);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10), Token);
        var health = await cluster.RunAsync(new GossipHealthCheck(a).CheckHealthAsync(new HealthCheckContext(), Token), Token);
        Assert.Equal(HealthStatus.Degraded, health.Status);
        Assert.Matches($"{Blocked} for this node .* Open the port for UDP .* TcpOnly", health.Description);

        cluster.Loss = 0;
        await cluster.UntilAsync(() => log.Count("UDP works again, or") == 2, cancellationToken: Token);
        Assert.Equal(2, log.Count(Blocked));
        Assert.DoesNotContain(a.View.Members.Concat(b.View.Members), static member => member.TcpOnly);
        health = await cluster.RunAsync(new GossipHealthCheck(a).CheckHealthAsync(new HealthCheckContext(), Token), Token);
        Assert.DoesNotContain(Blocked, health.Description, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Message_starts_a_check_of_its_path()
    {
        await using var cluster = await GossipTestCluster.StartAsync(["a", "b"], null, null, Token);
        var (a, b) = (cluster["a"], cluster["b"]);
        var before = await a.Runtime.Pump.CallAsync((engine, _) => engine.Table.All.Single(member => member.Id == b.Id).Path.CheckStarted, Token);

        // No datagram is lost, so no probe starts a check. But the answer to a probe makes the check needless, so that answer is forgotten each time.
        await Awaiting.UntilAsync(async () =>
        {
            await a.Runtime.Pump.CallAsync((engine, _) => engine.Table.All.Single(member => member.Id == b.Id).Path.LastAnswer = Instant.LongAgo, Token);
            await a.Messages.SendAsync(Target.Node(b.Id), Type, MessagePayload.FromText("used"), BestEffort, Token);
            return await a.Runtime.Pump.CallAsync((engine, _) => engine.Table.All.Single(member => member.Id == b.Id).Path.CheckStarted != before, Token);
        });
    }

    [Fact]
    public async Task Nodes_that_only_a_dialer_reaches_need_no_option()
    {
        using ClosedPort one = new(), other = new();
        var dialer = new Forwarding();
        await using var cluster = new LocalCluster(options => options.Dialer = dialer);
        var a = await cluster.AddAloneAsync(options => dialer.Hide(options, one));
        var b = await cluster.JoinAsync(a, options => dialer.Hide(options, other));
        await cluster.UntilAllAsync(static node => node.View.Members.All(static member => member.TcpOnly));
        await TalkAsync(a, b);
    }

    [Fact]
    public async Task Blocked_member_does_not_degrade_the_others()
    {
        using ClosedPort port = new();
        var dialer = new Forwarding();
        await using var cluster = new LocalCluster(options => options.Dialer = dialer);
        await cluster.FormAsync(2);
        var walled = await cluster.JoinAsync(cluster[0], options => dialer.Hide(options, port));
        foreach (var node in cluster.Nodes.Take(2))
        {
            await Awaiting.UntilAsync(async () => LocalCluster.Sees(node, walled).IsUdpBlocked
                && (await new GossipHealthCheck(node).CheckHealthAsync(new HealthCheckContext(), Token)).Status == HealthStatus.Healthy);
        }
    }

    [Fact]
    [Long]
    public Task Path_follows_the_rules_of_a_firewall() => NetworkNamespace.RunAsync(typeof(BlockedUdpLoggerTests), nameof(Behind_a_firewall));

    internal static Task Behind_a_firewall()
    {
        NetworkNamespace.Enter();
        return Task.WhenAll(
            FollowAsync("INPUT --protocol udp --dport {0} --jump DROP"),
            FollowAsync("INPUT --protocol udp --sport {0} --jump DROP"),
            FollowAsync("OUTPUT --protocol udp --sport {0} --jump DROP"), // the sender gets an error
            FollowAsync("INPUT --protocol udp --match multiport --ports {0} --jump REJECT"),
            FollowAsync("INPUT --protocol udp --sport {1} --dport {0} --jump DROP"));

        static async Task FollowAsync(string rule)
        {
            var key = GossipKeys.Generate();
            await using var cluster = new LocalCluster(options => options.EncryptionKeys.Add(key));
            await cluster.FormAsync(3);
            var (walled, other) = (cluster[0], cluster[1]);
            rule = string.Format(null, rule, walled.View.Local.Address.Port, other.View.Local.Address.Port);
            await NetworkNamespace.FilterAsync($"--append {rule}");
            await Awaiting.UntilAsync(() => LocalCluster.Sees(walled, other).TcpOnly && LocalCluster.Sees(other, walled).TcpOnly);
            await TalkAsync(walled, other);

            await NetworkNamespace.FilterAsync($"--delete {rule}");
            await cluster.UntilAllAsync(static node => !node.View.Members.Any(static member => member.TcpOnly));
        }
    }

    /// <summary>Sends a broadcast, a best-effort message, a best-effort publication and a change of metadata in each direction, and waits for them.</summary>
    private static async Task TalkAsync(GossipNode one, GossipNode other)
    {
        foreach (var (from, to) in new[] { (one, other), (other, one) })
        {
            ConcurrentQueue<string> heard = [];
            using var handler = to.Messages.Handle(Type, (context, _) => Hear(context.ReadText()));
            await using var subscription = await to.Topics.SubscribeAsync<string>($"news.{to.Id}", (text, _, _) => Hear(text), cancellationToken: Token);
            await from.Messages.SendAsync(Target.All, Type, MessagePayload.FromText("all"), BestEffort, Token);
            await from.Messages.SendAsync(Target.Node(to.Id), Type, MessagePayload.FromText("one"), BestEffort, Token);
            await Awaiting.UntilAsync(async () =>
                (await from.Topics.PublishAsync($"news.{to.Id}", "news", BestEffort, Token)).Targets.Length > 0);
            await from.UpdateAsync(static update => update.Set("place", "here"), Token);
            await Awaiting.UntilAsync(() => heard.Count == 3 && LocalCluster.Sees(to, from).Metadata.TryGet("place", out string? _));
            Assert.Equal(["all", "news", "one"], heard.Order());

            ValueTask Hear(string text)
            {
                heard.Enqueue(text);
                return default;
            }
        }
    }

    /// <summary>Connects to a node's real port, in place of the closed one that it advertises.</summary>
    private sealed class Forwarding : IGossipDialer
    {
        private readonly ConcurrentDictionary<IPEndPoint, IPEndPoint> _real = new();

        public void Hide(GossipOptions options, ClosedPort advertised) =>
            (_real[advertised.Endpoint], options.AdvertiseAddress) = (IPEndPoint.Parse(options.BindAddress!), advertised.Address);

        public async ValueTask<Stream?> DialAsync(IPEndPoint? address, Uri? webAddress, CancellationToken cancellationToken)
        {
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            try
            {
                await socket.ConnectAsync(_real.GetValueOrDefault(address!, address!), cancellationToken);
                return new NetworkStream(socket, ownsSocket: true);
            }
            catch
            {
                socket.Dispose();
                throw;
            }
        }
    }
}
