using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Gossip.Primitives;
using Gossip.Swim;
using Gossip.Tests.Security;
using Gossip.Tests.Transport;
using Gossip.Tests.Wire;
using Gossip.Transport;
using Gossip.Wire;
using Microsoft.Extensions.Logging.Abstractions;
using Samples;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>
/// What is specific to TLS: required certificates, the node ids that they prove, and datagrams. Most refusals are in <see cref="RefusedNodeTests"/>.
/// </summary>
[Real]
public sealed class TlsTests
{
    private static readonly NodeId One = NodeId.Parse("000102030405060708090a0b0c0d0e0f");
    private static readonly NodeId Other = NodeId.Parse("101112131415161718191a1b1c1d1e1f");

    private static TestAuthority Authority => TestAuthority.Common;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Client_without_a_certificate_joins_only_if_none_is_required(bool isRequired)
    {
        var logs = new LogLines();
        await using var cluster = new LocalCluster();
        var host = await cluster.AddAloneAsync(options => options.Tls = With(Authority.Options(), tls => tls.RequireClientCertificate = isRequired), logs);
        var client = await cluster.AddAloneAsync(options =>
        {
            options.Client = true;
            options.BindAddress = null;
            options.Seeds.Add(host.Address());
            options.Tls = new TlsOptions { AuthoritiesSelector = () => [Authority.Root] };
        });

        var result = Assert.Single(await client.JoinAsync([host.Address()], Cancel));
        Assert.Equal(isRequired ? JoinFailure.CertificateRefused : JoinFailure.None, result.Failure);
        if (isRequired)
        {
            Assert.Contains("Set Tls.CertificateFile of this node", result.Error!.Message, StringComparison.Ordinal);
            await logs.FirstAsync("Set Tls.CertificateFile of the other node");
        }

        Assert.Single(host.View.Members);
    }

    [Fact]
    public async Task Nodes_join_with_certificates_that_carry_their_ids()
    {
        await using var cluster = new LocalCluster();
        var one = await StartAsync(cluster, One, Authority.Options(Authority.Issue(node: One)));
        var other = await StartAsync(cluster, Other, Authority.Options(Authority.Issue(node: Other)), one);
        Assert.Equal([One, Other], one.View.Present.Select(member => member.Id).Order());
    }

    [Fact]
    public async Task AcceptNodeId_decides_which_node_a_certificate_belongs_to()
    {
        var options = With(Authority.Options(), tls => tls.AcceptNodeId = (certificate, node) => certificate.Subject == $"CN={node}");
        await using var cluster = new LocalCluster();
        var one = await StartAsync(cluster, One, options);
        var other = await StartAsync(cluster, Other, Authority.Options(Authority.Issue($"{Other}")), one);
        var impostor = await StartAsync(cluster, SomeNode(3), Authority.Options(Authority.Issue($"{Other}")));
        Assert.Equal(JoinFailure.NodeIdRefused, Assert.Single(await impostor.JoinAsync([one.Address()], Cancel)).Failure);
        Assert.Equal(2, one.View.Members.Length);
    }

    [Fact]
    public async Task Node_with_one_proven_id_cannot_send_as_another_node()
    {
        var logs = new LogLines();
        await using var cluster = new LocalCluster();
        var host = await cluster.AddAloneAsync(options => options.Tls = Authority.Options(), logs);
        var member = await StartAsync(cluster, Other, Authority.Options(Authority.Issue(node: Other)), host);
        var before = host.View.Find(Other)!;

        // It introduces itself correctly, and then sends a leave message in the name of the other node.
        var links = new TlsLinks(Authority.Options(Authority.Issue(node: One)), NullLogger.Instance) { Self = One };
        await using var rogue = LoopbackNode.Start(options => options with { Dialer = links.Dial });
        var farewell =
            new MemberStatement { Subject = member.Instance, State = MemberState.Left, Endpoint = before.Endpoint, Incarnation = before.Incarnation + 1 };
        rogue.Transport.TrySendFrame(
            NodeEndpoint.From(host.View.Local.Address),
            TestPacket.Of(member.Instance, (ref WireWriter writer) => farewell.Write(ref writer), host.Runtime.Identity.ClusterHash));

        await rogue.Sink.Disconnects.NextAsync();
        await logs.FirstAsync($"Node {One} at 127.0.0.1");
        Assert.False(rogue.Sink.Frames.Reader.TryRead(out _));
        Assert.Equal(MemberState.Alive, host.View.Find(Other)!.State);
        Assert.Equal(2, host.View.Members.Length);
    }

    [Fact]
    public async Task Datagrams_are_used_with_TLS_only_if_there_are_keys()
    {
        var logs = new LogLines();
        await using var cluster = new LocalCluster();
        var tls = await cluster.AddAloneAsync(
            options =>
            {
                options.Tls = Authority.Options();
                options.BindAddress = $"127.0.0.1:{FreePorts.FindConsecutive(1)}"; // free for UDP too
            },
            logs);
        await logs.FirstAsync("does not use UDP");
        Assert.True(tls.Runtime.Transport.StreamOnly);
        Assert.True(tls.View.Local.TcpOnly);
        using (var udp = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp))
        {
            udp.Bind(tls.View.Local.Address); // no node is there
        }

        var both = await cluster.AddAloneAsync(options =>
        {
            options.Tls = Authority.Options();
            options.EncryptionKeys.Add(SealBench.Key);
        });
        Assert.False(both.Runtime.Transport.StreamOnly);
        Assert.False(both.View.Local.TcpOnly);
    }

    [Fact]
    public async Task TLS_server_that_is_no_gossip_node_is_reported_as_such()
    {
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        var service = Task.Run(async () =>
        {
            using var client = await listener.AcceptTcpClientAsync(Cancel);
            await using var stream = new SslStream(client.GetStream());
            await stream.AuthenticateAsServerAsync(Authority.Issue("web server"));
            await stream.ReadAtLeastAsync(new byte[1], 1, throwOnEndOfStream: false, Cancel);
        }, Cancel);
        await using var cluster = new LocalCluster();
        var node = await StartAsync(cluster, One, Authority.Options());
        var result = Assert.Single(await node.JoinAsync([listener.LocalEndpoint.ToString()!], Cancel));
        Assert.Equal(JoinFailure.TlsMismatch, result.Failure);
        Assert.Contains("is not a gossip node", result.Error!.Message, StringComparison.Ordinal);
        await Record.ExceptionAsync(() => service); // its client hung up
    }

    [Fact]
    public async Task Join_to_a_silent_TCP_server_fails()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        await using var cluster = new LocalCluster();
        var node = await StartAsync(cluster, One, Authority.Options());
        var result = Assert.Single(await node.JoinAsync([silent.LocalEndpoint.ToString()!], Cancel));
        Assert.True(result.Failure is JoinFailure.TlsMismatch or JoinFailure.TimedOut, $"{result.Failure}");
    }

    private static NodeId SomeNode(byte last) => NodeId.Parse($"{last:x32}");

    private static TlsOptions With(TlsOptions options, Action<TlsOptions> change)
    {
        change(options);
        return options;
    }

    private static Task<GossipNode> StartAsync(LocalCluster cluster, NodeId id, TlsOptions tls, GossipNode? seed = null)
    {
        return seed is null ? cluster.AddAloneAsync(Set) : cluster.JoinAsync(seed, Set);

        void Set(GossipOptions options)
        {
            options.NodeId = id.ToString();
            options.Tls = tls;
        }
    }
}
