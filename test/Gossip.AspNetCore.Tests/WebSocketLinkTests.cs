using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Net.WebSockets;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Samples;
using Xunit;

namespace Gossip.AspNetCore.Tests;

/// <summary>Nodes that are reached through a web server only, among themselves and with nodes of UDP and TCP.</summary>
[Real]
public sealed class WebSocketLinkTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Web_only_nodes_are_full_members()
    {
        var cluster = LocalCluster.NewName();
        await using var first = await WebNode.StartAsync(cluster, null);
        await using var second = await WebNode.StartAsync(cluster, first.Url);
        await using var third = await WebNode.StartAsync(cluster, second.Url);
        await LocalCluster.FormedAsync(first.Node, second.Node, third.Node);

        Assert.Equal(new Uri(second.Url), first.Node.View.Find(second.Node.Id)!.WebAddress);
        Assert.Equal(new IPEndPoint(IPAddress.Any, 0), first.Node.View.Find(second.Node.Id)!.Address);
        await WebNode.TalkAsync(first.Node, third.Node);
        await WebNode.TalkAsync(third.Node, second.Node);
    }

    [Fact]
    public async Task Forgotten_connection_costs_no_message()
    {
        var cluster = LocalCluster.NewName();
        var ports = FreePorts.Find(2);
        await using var toFirst = new ForgetfulProxy(ports[0]);
        await using var toSecond = new ForgetfulProxy(ports[1]);
        await using var first = await WebNode.StartAsync(cluster, null, reachedAt: $"ws://{toFirst.Address}/gossip", port: ports[0]);
        await using var second = await WebNode.StartAsync(cluster, first.Url, reachedAt: $"ws://{toSecond.Address}/gossip", port: ports[1]);
        await LocalCluster.FormedAsync(first.Node, second.Node);
        Assert.True((await SendAsync()).Succeeded);

        toFirst.Forget();
        toSecond.Forget();

        Assert.True((await SendAsync()).Succeeded);

        ValueTask<SendResult> SendAsync() => first.Node.Messages.SendAsync(
            Target.Node(second.Node.Id), WebNode.Greeting, MessagePayload.Empty, new SendOptions { Timeout = TimeSpan.FromSeconds(30) }, Cancel);
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Web_only_nodes_work_with_socket_nodes(bool tcpOnly, bool isSealed)
    {
        var cluster = LocalCluster.NewName();
        var key = GossipKeys.Generate();
        await using var web = await WebNode.StartAsync(cluster, null, options => Seal(options));
        var sockets =
            new GossipOptions { ClusterName = cluster, Profile = GossipProfile.Local, BindAddress = "127.0.0.1:0", TcpOnly = tcpOnly, Seeds = { web.Url } };
        sockets.Web.Token = WebNode.Token;
        Seal(sockets);
        await using var node = GossipNode.Create(sockets);
        WebNode.Answer(node);
        await node.StartAsync(Cancel);
        await using var other = await WebNode.StartAsync(cluster, node.View.Local.Address.ToString(), options => Seal(options));
        await LocalCluster.FormedAsync(web.Node, node, other.Node);
        await WebNode.TalkAsync(web.Node, node);
        await WebNode.TalkAsync(node, other.Node);
        await WebNode.TalkAsync(other.Node, web.Node);

        void Seal(GossipOptions options)
        {
            if (isSealed)
            {
                options.EncryptionKeys.Add(key);
            }
        }
    }

    [Fact]
    public async Task Node_behind_a_proxy_is_reached_at_the_proxy()
    {
        var cluster = LocalCluster.NewName();
        var port = Samples.FreePorts.Find(1)[0];
        await using var proxy = await PrefixProxy.StartAsync("/behind", port);
        await using var hidden = await WebNode.StartAsync(cluster, null, reachedAt: $"{proxy.Url}/behind/gossip", port: port);
        await using var open = await WebNode.StartAsync(cluster, hidden.Url);
        await LocalCluster.FormedAsync(hidden.Node, open.Node);
        await WebNode.TalkAsync(open.Node, hidden.Node);
        await WebNode.TalkAsync(hidden.Node, open.Node);
        Assert.True(proxy.Passed > 0);
    }

    [Fact]
    public async Task Join_with_another_token_is_refused_and_adds_no_member()
    {
        var cluster = LocalCluster.NewName();
        await using var node = await WebNode.StartAsync(cluster, null);
        await using var stranger = await WebNode.StartAsync(cluster, null, options => options.Web.Token = "another-token-0123456789");
        var result = Assert.Single(await stranger.Node.JoinAsync([node.Url], Cancel));

        Assert.Equal(JoinFailure.TokenRefused, result.Failure);
        Assert.Contains("Web.Token", result.Error!.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("another-token", result.Error.Message, StringComparison.Ordinal);
        Assert.Single(node.Node.View.Members);
        Assert.Single(stranger.Node.View.Members);
        Assert.Equal(0, node.Node.Runtime.Sockets.Counters.ConnectionsAccepted.Value);

        using var client = new HttpClient();
        using var missing = await client.GetAsync(new Uri(node.Url.Replace("ws://", "http://", StringComparison.Ordinal)), Cancel);
        Assert.Equal(HttpStatusCode.Unauthorized, missing.StatusCode);
        Assert.Contains("bearer token", await missing.Content.ReadAsStringAsync(Cancel), StringComparison.Ordinal);
        client.DefaultRequestHeaders.Authorization = new("Bearer", WebNode.Token);
        using var noSocket = await client.GetAsync(missing.RequestMessage!.RequestUri, Cancel);
        Assert.Equal(HttpStatusCode.UpgradeRequired, noSocket.StatusCode);
    }

    [Theory]
    [InlineData(null, HttpStatusCode.UpgradeRequired)] // from this machine, so only the WebSocket is missing
    [InlineData("X-Forwarded-For", HttpStatusCode.Forbidden)]
    [InlineData("Forwarded", HttpStatusCode.Forbidden)]
    [InlineData("Origin", HttpStatusCode.Forbidden)]
    public async Task Node_without_a_token_refuses_proxied_and_browser_requests(string? header, HttpStatusCode expected)
    {
        await using var node = await WebNode.StartAsync(LocalCluster.NewName(), null, static options => options.Web.Token = null);
        using var client = new HttpClient();
        if (header is not null)
        {
            client.DefaultRequestHeaders.Add(header, "for=203.0.113.7");
        }

        using var response = await client.GetAsync(new Uri(node.Url.Replace("ws://", "http://", StringComparison.Ordinal)), Cancel);
        Assert.Equal(expected, response.StatusCode);
    }

    [Fact]
    public async Task Connection_from_outside_AllowedNetworks_is_refused()
    {
        await using var node = await WebNode.StartAsync(LocalCluster.NewName(), null, static options => options.AllowedNetworks.Add("10.0.0.0/8"));
        using var client = new ClientWebSocket();
        client.Options.SetRequestHeader("Authorization", $"Bearer {WebNode.Token}");
        await Assert.ThrowsAsync<WebSocketException>(() => client.ConnectAsync(new Uri(node.Url), Cancel));
        Assert.Equal(1, node.Node.Gate.Refused);
    }

    [Fact]
    public async Task Join_at_a_url_without_a_node_names_MapGossip()
    {
        await using var node = await WebNode.StartAsync(LocalCluster.NewName(), null);
        var result = Assert.Single(await node.Node.JoinAsync([node.Url + "/elsewhere"], Cancel));
        Assert.Equal(JoinFailure.Unreachable, result.Failure);
        Assert.Contains("MapGossip", result.Error!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Killed_node_is_detected_and_can_restart()
    {
        var cluster = LocalCluster.NewName();
        await using var first = await WebNode.StartAsync(cluster, null);
        await using var second = await WebNode.StartAsync(cluster, first.Url);
        var victim = await WebNode.StartAsync(cluster, first.Url);
        await LocalCluster.FormedAsync(first.Node, second.Node, victim.Node);
        await victim.KillAsync();
        await Awaiting.UntilAsync(
            () => first.Node.View.Find(victim.Node.Id)!.State == MemberState.Dead && second.Node.View.Find(victim.Node.Id)!.State == MemberState.Dead);

        await using var successor = await WebNode.StartAsync(cluster, second.Url, port: new Uri(victim.Url).Port);
        await LocalCluster.FormedAsync(first.Node, second.Node, successor.Node);
        await WebNode.TalkAsync(first.Node, successor.Node);
    }

    [Fact]
    public async Task Broken_link_is_dialled_again()
    {
        // With keys a node always dials a web address itself. Without them it would use the connection of a peer that dialled sooner.
        var key = GossipKeys.Generate();
        var cluster = LocalCluster.NewName();
        await using var first = await WebNode.StartAsync(cluster, null, options => options.EncryptionKeys.Add(key));
        await using var second = await WebNode.StartAsync(cluster, first.Url, options => options.EncryptionKeys.Add(key));
        await LocalCluster.FormedAsync(first.Node, second.Node);
        var sockets = first.Node.Runtime.Sockets;
        var dialled = sockets.Counters.ConnectionsDialled.Value;
        sockets.Disconnect(first.Node.View.Find(second.Node.Id)!.Endpoint, static _ => false, new IOException("The test cut it."));
        await WebNode.TalkAsync(first.Node, second.Node);
        Assert.True(sockets.Counters.ConnectionsDialled.Value > dialled);
    }

    [Fact]
    public async Task Silent_WebSocket_is_closed()
    {
        await using var node = await WebNode.StartAsync(LocalCluster.NewName(), null);
        using var silent = new ClientWebSocket();
        silent.Options.SetRequestHeader("Authorization", $"Bearer {WebNode.Token}");
        await silent.ConnectAsync(new Uri(node.Url), Cancel);
        await Awaiting.UntilAsync(() => node.Node.Runtime.Sockets.Counters is { ConnectionsAccepted.Value: 1, ConnectionsOpen: 0 });
    }

    [Fact]
    public async Task Node_behind_a_blocked_port_is_reached_by_its_url()
    {
        var cluster = LocalCluster.NewName();
        var blocked = Samples.FreePorts.Find(1)[0];
        await using var both = await WebNode.StartAsync(cluster, null, options =>
        {
            options.WebOnly = false;
            options.TcpOnly = true;
            options.BindAddress = "127.0.0.1:0";
            options.AdvertiseAddress = string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{blocked}"); // no node listens there
        });
        await using var other = await WebNode.StartAsync(cluster, both.Url);
        await LocalCluster.FormedAsync(both.Node, other.Node);
        await WebNode.TalkAsync(other.Node, both.Node);
        Assert.Equal(blocked, other.Node.View.Find(both.Node.Id)!.Address.Port);
    }

    [Fact]
    public async Task Text_message_on_a_WebSocket_is_refused()
    {
        using var pair = new SocketPair();
        using var server = WebSocket.CreateFromStream(pair.Server, new WebSocketCreationOptions { IsServer = true });
        using var client = WebSocket.CreateFromStream(pair.Client, new WebSocketCreationOptions());
        using var link = new Gossip.Transport.WebSocketLink(server, default);
        await client.SendAsync("hello"u8.ToArray(), WebSocketMessageType.Text, true, Cancel);
        await Assert.ThrowsAsync<InvalidDataException>(async () => await link.ReceiveAsync(new byte[16], Cancel));
    }

    [Fact]
    public async Task WebSocket_link_can_end_one_direction_at_a_time()
    {
        using var pair = new SocketPair();
        using var link = new Gossip.Transport.WebSocketLink(WebSocket.CreateFromStream(pair.Server, new WebSocketCreationOptions { IsServer = true }), default);
        using var peer = new Gossip.Transport.WebSocketLink(WebSocket.CreateFromStream(pair.Client, new WebSocketCreationOptions()), default);
        var buffer = new byte[16];
        await link.CompleteAsync(Cancel);
        Assert.Equal(0, await peer.ReceiveAsync(buffer, Cancel));
        await peer.SendAsync(new byte[] { 7 }, Cancel);
        await peer.CompleteAsync(Cancel);
        Assert.Equal(1, await link.ReceiveAsync(buffer, Cancel));
        Assert.Equal(7, buffer[0]);
        Assert.Equal(0, await link.ReceiveAsync(buffer, Cancel));
    }

    /// <summary>Two ends of one TCP connection.</summary>
    private sealed class SocketPair : IDisposable
    {
        public SocketPair()
        {
            using var listener = new TcpListener(IPAddress.Loopback, 0);
            listener.Start();
            var client = new TcpClient();
            client.Connect((IPEndPoint)listener.LocalEndpoint);
            Client = client.GetStream();
            Server = listener.AcceptTcpClient().GetStream();
        }

        public NetworkStream Client { get; }

        public NetworkStream Server { get; }

        public void Dispose()
        {
            Client.Dispose();
            Server.Dispose();
        }
    }
}
