using System.Security.Cryptography.X509Certificates;
using Gossip.Tests.Security;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>Nodes that do not belong to a cluster are refused. Both sides report the reason, and nothing else changes.</summary>
[Real]
public sealed class RefusedNodeTests
{
    private const string ClusterKey = SealBench.Key;

    private static readonly TestAuthority Foreign = new("somebody else's");
    private static readonly NodeId SomeNode = NodeId.Parse("000102030405060708090a0b0c0d0e0f");

    private static TestAuthority Authority => TestAuthority.Common;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>The options that differ, the failure of the join, and the log messages of both sides.</summary>
    public static TheoryData<string, Action<GossipOptions>, Action<GossipOptions>, JoinFailure, string, string> Cases => new()
    {
        {
            "another key",
            options => options.EncryptionKeys.Add(ClusterKey),
            options => options.EncryptionKeys.Add(SealBench.OtherKey),
            JoinFailure.KeyMismatch,
            "does not have this node's key",
            "EncryptionKeys"
        },
        {
            "no key",
            options => options.EncryptionKeys.Add(ClusterKey),
            _ => { },
            JoinFailure.KeyMismatch,
            "has a key, and this node has none",
            "it is not encrypted"
        },
        {
            "a key where there is none",
            _ => { },
            options => options.EncryptionKeys.Add(ClusterKey),
            JoinFailure.KeyMismatch,
            "Compare EncryptionKeys",
            "EncryptionKeys"
        },
        {
            "the same bytes for another cipher",
            options => options.EncryptionKeys.Add(ClusterKey),
            options => options.EncryptionKeys.Add("chacha20-poly1305:" + ClusterKey),
            JoinFailure.KeyMismatch,
            "Compare EncryptionKeys",
            "EncryptionKeys"
        },
        {
            "another key and another cluster",
            In("shop", "", ClusterKey),
            In("another", "", SealBench.OtherKey),
            JoinFailure.KeyMismatch,
            "does not have this node's key",
            "which this node does not have"
        },
        {
            "another cluster, sealed",
            In("shop", "", ClusterKey),
            In("another", "", ClusterKey),
            JoinFailure.KeyMismatch,
            "the key is right, but the node there belongs to another cluster: its ClusterName is 'shop', and this node's is 'another'.",
            "its ClusterName is 'another', and this node's is 'shop'."
        },
        {
            "another service, sealed",
            In("shop", "eu", ClusterKey),
            In("shop", "", ClusterKey),
            JoinFailure.KeyMismatch,
            "another cluster: its ServiceId is 'eu', and this node's is ''.",
            "its ServiceId is '', and this node's is 'eu'."
        },
        {
            "another cluster",
            In("shop", ""),
            In("another", ""),
            JoinFailure.ClusterMismatch,
            "another cluster: its ClusterName is 'shop', and this node's is 'another'.",
            "it belongs to another cluster: its ClusterName is 'another', and this node's is 'shop'."
        },
        {
            "another service",
            In("shop", ""),
            In("shop", "another"),
            JoinFailure.ClusterMismatch,
            "another cluster: its ServiceId is '', and this node's is 'another'.",
            "it belongs to another cluster: its ServiceId is 'another'"
        },
        {
            "the longest names",
            In(new('€', 128), new('s', 128)),
            In("a", "b"),
            JoinFailure.ClusterMismatch,
            $"€', and this node's is 'a'; its ServiceId is '{new string('s', 128)}', and",
            "its ServiceId is 'b'"
        },
        {
            "a later protocol",
            _ => { },
            options => options.Versions = new(2, 3),
            JoinFailure.VersionMismatch,
            "reads 2 to 3, but the other one reads 1",
            "reads 1, but the other one reads 2 to 3"
        },
        {
            "an earlier protocol",
            options => options.Versions = new(2, 3),
            _ => { },
            JoinFailure.VersionMismatch,
            "reads 1, but the other one reads 2 to 3",
            "reads 2 to 3, but the other one reads 1"
        },
        {
            "an application version that the host does not accept",
            options => options.AcceptApplicationVersion = version => version == "1.0",
            options => options.ApplicationVersion = "2.0",
            JoinFailure.VersionMismatch,
            "does not accept '2.0'",
            "runs application version '2.0'"
        },
        {
            "an application version that the newcomer does not accept",
            options => options.ApplicationVersion = "1.0",
            options => options.AcceptApplicationVersion = version => version == "2.0",
            JoinFailure.VersionMismatch,
            "runs application version '1.0'",
            "it withdrew its request to join"
        },
        {
            "a host of 0.13",
            options => options.Features = (Gossip.Swim.NodeFeatures)0xFFF,
            _ => { },
            JoinFailure.VersionMismatch,
            "Update all nodes to 0.14 first",
            "update this node to 0.14 first"
        },
        {
            "TLS there only",
            _ => { },
            Tls(),
            JoinFailure.TlsMismatch,
            "the other side does not speak TLS",
            "the other side speaks TLS, and this node does not"
        },
        { "TLS here only", Tls(), _ => { }, JoinFailure.TlsMismatch, "the other side speaks TLS, and this node does not", "the other side does not speak TLS" },
        {
            "TLS here only, and keys",
            Tls(options => options.EncryptionKeys.Add(ClusterKey)),
            options => options.EncryptionKeys.Add(ClusterKey),
            JoinFailure.TlsMismatch,
            "the other side speaks TLS, and this node does not",
            "the other side does not speak TLS"
        },
        {
            "a foreign certificate there",
            Tls(),
            Tls(Foreign.Issue("\"a\nstranger\"")),
            JoinFailure.CertificateRefused,
            "the other node refuses the certificate of this node: it was not issued by an authority that the other node trusts",
            "a stranger"
        },
        {
            "a foreign certificate here",
            Tls(Foreign.Issue("stranger")),
            Tls(),
            JoinFailure.CertificateRefused,
            "(CN=stranger",
            "the other node refuses the certificate of this node"
        },
        { "an expired certificate there", Tls(), Tls(Authority.Issue(expired: true)), JoinFailure.CertificateRefused, "has expired", "has expired" },
        { "an expired certificate here", Tls(Authority.Issue(expired: true)), Tls(), JoinFailure.CertificateRefused, "has expired", "has expired" },
        {
            "a certificate for servers only there",
            Tls(),
            Tls(Authority.Issue(usages: TestAuthority.ServerUsage)),
            JoinFailure.CertificateRefused,
            "clientAuth",
            "clientAuth"
        },
        {
            "a certificate for clients only here",
            Tls(Authority.Issue(usages: TestAuthority.ClientUsage)),
            Tls(),
            JoinFailure.CertificateRefused,
            "serverAuth",
            "serverAuth"
        },
        {
            "a certificate without the name there",
            Tls(Authority.Issue(dnsName: "gossip.example"), tls => tls.PeerName = "gossip.example"),
            Tls(),
            JoinFailure.CertificateRefused,
            "Tls.PeerName",
            "Tls.PeerName"
        },
        {
            "a certificate without the name here",
            Tls(),
            Tls(Authority.Issue(dnsName: "gossip.example"), tls => tls.PeerName = "gossip.example"),
            JoinFailure.CertificateRefused,
            "Tls.PeerName",
            "Tls.PeerName"
        },
        {
            "a certificate that a function does not want",
            Tls(null, tls => tls.CertificateValidation = (_, _, _, _) => throw new InvalidOperationException()),
            Tls(),
            JoinFailure.CertificateRefused,
            "Tls.CertificateValidation",
            "Tls.CertificateValidation"
        },
        {
            "the certificate of another node there",
            Tls(),
            Tls(Authority.Issue(node: SomeNode)),
            JoinFailure.NodeIdRefused,
            "it is for another node",
            "it is for another node"
        },
        {
            "the certificate of another node here",
            Tls(Authority.Issue(node: SomeNode)),
            Tls(),
            JoinFailure.NodeIdRefused,
            "it is for another node",
            "it is for another node"
        },
        { "another network", options => options.AllowedNetworks.Add("203.0.113.0/24"), _ => { }, JoinFailure.TimedOut, "AllowedNetworks", "AllowedNetworks" },
    };

    [Theory]
    [MemberData(nameof(Cases), DisableDiscoveryEnumeration = true)]
    public async Task Refused_join_reports_the_reason_on_both_sides_and_changes_nothing(
        string difference, Action<GossipOptions> here, Action<GossipOptions> there, JoinFailure failure, string told, string logged)
    {
        TestContext.Current.TestOutputHelper?.WriteLine(difference);
        var logs = new LogLines();
        await using var cluster = new LocalCluster();
        var host = await cluster.AddAloneAsync(here, logs);
        var newcomer = await cluster.AddAloneAsync(there);
        var (before, after) = (host.View.Local.Instance, newcomer.View.Local.Instance);

        var result = Assert.Single(await newcomer.JoinAsync([host.Address()], Cancellation));

        Assert.True(result.Failure == failure || (failure == JoinFailure.TimedOut && result.Failure == JoinFailure.Unreachable), $"{result.Failure}");
        Assert.Contains(told, result.Error!.Message, StringComparison.Ordinal);
        var line = await logs.FirstAsync(logged);
        Assert.DoesNotContain(ClusterKey, line, StringComparison.Ordinal);
        Assert.DoesNotContain('\n', line);
        Assert.Equal(host.View.Local, Assert.Single(host.View.Members));
        Assert.Equal(newcomer.View.Local, Assert.Single(newcomer.View.Members));
        Assert.Equal((before, after), (host.View.Local.Instance, newcomer.View.Local.Instance));
        Assert.All(new[] { host, newcomer }, node => Assert.Equal(MemberState.Alive, node.View.Local.State));
    }

    private static Action<GossipOptions> In(string cluster, string service, string? key = null) => options =>
    {
        (options.ClusterName, options.ServiceId) = (cluster, service);
        if (key is not null)
        {
            options.EncryptionKeys.Add(key);
        }
    };

    private static Action<GossipOptions> Tls(X509Certificate2? certificate = null, Action<TlsOptions>? change = null) => options =>
    {
        options.Tls = Authority.Options(certificate);
        change?.Invoke(options.Tls);
    };

    private static Action<GossipOptions> Tls(Action<GossipOptions> change) => options =>
    {
        options.Tls = Authority.Options();
        change(options);
    };
}
