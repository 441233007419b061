using System.Security.Cryptography.X509Certificates;
using Gossip.Node;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node.Options;

/// <summary>Tests the defaults and the validation of <c>GossipOptions</c>.</summary>
[Real]
public sealed class GossipOptionsValidatorTests
{
    [Fact]
    public void Default_options_are_valid() => Assert.Empty(GossipOptionsValidator.Check(new GossipOptions()));

    [Theory]
    [InlineData("10.0.0.4:11511")]
    [InlineData("0.0.0.0:11511")]
    [InlineData("[::]:11511")]
    [InlineData("node.example:11511")]
    public void Plaintext_beyond_loopback_needs_AllowPlaintext(string bind)
    {
        var options = new GossipOptions { BindAddress = bind };
        var failure = Assert.Single(GossipOptionsValidator.Check(options));
        Assert.Contains("AllowPlaintext = true", failure, StringComparison.Ordinal);

        options.AllowPlaintext = true;
        Assert.Empty(GossipOptionsValidator.Check(options));
    }

    [Fact]
    public void Only_mutual_TLS_or_keys_protect_a_node_beyond_loopback()
    {
        var options = new GossipOptions { BindAddress = "10.0.0.4:11511", Tls = TestAuthority.Common.Options() };
        Assert.Empty(GossipOptionsValidator.Check(options));

        options.Tls.RequireClientCertificate = false;
        Assert.Contains("any machine could join, because Tls", Assert.Single(GossipOptionsValidator.Check(options)), StringComparison.Ordinal);

        options.EncryptionKeys.Add(GossipKeys.Generate());
        Assert.Empty(GossipOptionsValidator.Check(options));
    }

    [Theory]
    [InlineData("127.0.0.1:0")]
    [InlineData("127.1.2.3:7000")]
    [InlineData("[::1]:11511")]
    [InlineData("localhost")]
    public void Plaintext_on_loopback_needs_no_option(string bind) =>
        Assert.Empty(GossipOptionsValidator.Check(new GossipOptions { BindAddress = bind }));

    [Fact]
    public void Remote_seed_of_a_loopback_node_is_refused()
    {
        var failure = Assert.Single(GossipOptionsValidator.Check(new GossipOptions { Seeds = { "10.0.0.4" } }));
        Assert.Contains("could not reach this node", failure, StringComparison.Ordinal);
        Assert.Contains("BindAddress", failure, StringComparison.Ordinal);
    }

    public static TheoryData<string, Action<GossipOptions>> Mistakes => new()
    {
        { "ClusterName", options => options.ClusterName = "" },
        { "ClusterName", options => options.ClusterName = new string('x', 129) },
        { "ServiceId", options => options.ServiceId = new string('x', 129) },
        { "ClusterName", options => options.ClusterName = "orders\0eu" },
        { "ClusterName", options => options.ClusterName = "orders\n" },
        { "ClusterName", options => options.ClusterName = "orders\u0085" },
        { "ClusterName", options => options.ClusterName = "orders\ud800" },
        { "ClusterName is ' orders'", options => options.ClusterName = " orders" },
        { "ServiceId is '\"eu\"'", options => options.ServiceId = "\"eu\"" },
        { "Tags contains 'gpu '", options => options.Tags.Add("gpu ") },
        { "ServiceId", options => options.ServiceId = "eu\0" },
        { "ServiceId", options => options.ServiceId = "\udc00eu" },
        { "NodeId", options => options.NodeId = "" },
        { "NodeId", options => options.NodeId = "node-1 " },
        { "NodeId", options => options.NodeId = "node\n1" },
        { "NodeId", options => options.NodeId = new string('n', 129) },
        { "NodeId", options => options.NodeId = "00000000-0000-0000-0000-000000000000" },
        { "NodeId", options => options.NodeId = "$(POD_NAME)" },
        { "NodeId", options => options.NodeId = new string('0', 32) },
        { "BindAddress", options => options.BindAddress = "127.0.0.1:99999" },
        { "AdvertiseAddress", options => options.AdvertiseAddress = "host:port" },
        { "AdvertiseAddress", options => options.AdvertiseAddress = "0.0.0.0" },
        { "AdvertiseNetwork", options => options.AdvertiseNetwork = "10.9.0.0/24" }, // without a BindAddress
        { "AdvertiseNetwork", options => (options.BindAddress, options.AdvertiseNetwork) = ("127.0.0.1", "eth1") },
        { "Seeds", options => options.Seeds.Add("ftp://10.0.0.4/gossip") },
        { "BindAddress", options => options.BindAddress = "ws://127.0.0.1/gossip" },
        {
            "Web.Address 'http://0.0.0.0:8080/gossip' is a listening address",
            options => (options.Web.Address, options.AllowPlaintext) = ("http://0.0.0.0:8080/gossip", true)
        },
        { "needs brackets", options => options.Web.Address = "https://fd00::12:8443/gossip" },
        { "Tls.CertificateFile", options => options.Tls = new TlsOptions { PeerName = "gossip.example" } },
        { "Tls.AuthoritiesFile", options => options.Tls = new TlsOptions { CertificateSelector = static () => TestAuthority.Common.Issue() } },
        { "no-such-file", options => options.Tls = new TlsOptions { CertificateFile = "no-such-file", PeerName = "gossip.example" } },
        {
            "Tls.CertificateSelector",
            options => options.Tls = new TlsOptions
            {
                CertificateSelector = static () => X509CertificateLoader.LoadCertificate(TestAuthority.Common.Root.RawData),
                PeerName = "gossip.example",
            }
        },
        { "SeedsFile", options => options.SeedsFile = " " },
        { "SeedProviders", options => options.SeedProviders.Add(null!) },
        { "DnsServers", options => options.DnsServers.Add("dns.example") },
        { "DnsServers", options => options.DnsServers.Add("10.1") },
        { "DnsServers", options => options.DnsServers.Add(null!) },
        { "Seeds", options => options.Seeds.Add("") },
        { "Tags", options => options.Tags.Add("") },
        { "Tags", options => options.Tags.Add(new string('x', 257)) },
        { "Metadata", options => options.Metadata[""] = "x" },
        { "MaxMetadataBytes", options => options.Metadata["key"] = new string('x', options.MaxMetadataBytes) },
        { "number of tags", options => Enumerable.Range(0, 1025).ToList().ForEach(number => options.Tags.Add($"tag {number}")) },
        { "ApplicationVersion", options => options.ApplicationVersion = new string('x', 257) },
        { "MaxDatagramSize", options => options.MaxDatagramSize = 575 },
        { "MaxDatagramSize", options => options.MaxDatagramSize = 65_508 },
        { "MaxMembers", options => options.MaxMembers = 1 },
        { "MaxMetadataBytes", options => options.MaxMetadataBytes = 1023 },
        { "StopTimeout", options => options.StopTimeout = TimeSpan.Zero },
        { "StopTimeout", options => options.StopTimeout = TimeSpan.FromHours(2) },
        { "HandlerQueue", options => options.Messaging.HandlerQueue = -1 },
        { "Streaming", options => options.Streaming = null! },
        { "MaxStreams", options => options.Streaming.MaxStreams = 0 },
        { "MaxStreamsPerPeer", options => options.Streaming.MaxStreamsPerPeer = 0 },
        { "Window", options => options.Streaming.Window = 1023 },
        { "Window", options => options.Streaming.Window = (64 << 20) + 1 },
        { "SendBuffer", options => options.Streaming.SendBuffer = 0 },
        { "BroadcastWindow", options => options.Messaging.BroadcastWindow = TimeSpan.FromMilliseconds(999) },
        { "BroadcastWindow", options => options.Messaging.BroadcastWindow = TimeSpan.FromMinutes(11) },
        { "BroadcastBytes", options => options.Messaging.BroadcastBytes = GossipMessaging.MaxMessageSize },
        { "Profile", options => options.Profile = (GossipProfile)17 },
    };

    [Theory]
    [MemberData(nameof(Mistakes), DisableDiscoveryEnumeration = true)]
    public void Invalid_option_is_named_in_the_error(string option, Action<GossipOptions> mistake)
    {
        var options = new GossipOptions();
        mistake(options);
        var failure = Assert.Single(GossipOptionsValidator.Check(options));
        Assert.Contains(option, failure, StringComparison.Ordinal);
    }

    [Fact]
    public void Seeds_with_two_addresses_or_from_a_file_cannot_define_bootstrap()
    {
        var byUrl = new GossipOptions { Table = new TableOptions(), Seeds = { "ws://127.0.0.1:7000/gossip" } };
        Assert.Empty(GossipOptionsValidator.Check(byUrl));
        byUrl.Seeds.Add("127.0.0.1:7001|ws://127.0.0.1:7002/gossip");
        Assert.Contains("'127.0.0.1:7001|ws://127.0.0.1:7002/gossip'", Assert.Single(GossipOptionsValidator.Check(byUrl)), StringComparison.Ordinal);

        var byProvider = new GossipOptions { Table = new TableOptions(), SeedsFile = "seeds" };
        Assert.Contains(
            "no option determines the nodes that create the cluster's table",
            Assert.Single(GossipOptionsValidator.Check(byProvider)),
            StringComparison.Ordinal);
        byProvider.Table.Founding = TableFounding.Single;
        Assert.Empty(GossipOptionsValidator.Check(byProvider));
    }

    [Fact]
    public async Task Start_reports_all_invalid_options_at_once()
    {
        var options = new GossipOptions { ClusterName = "", NodeId = "", BindAddress = "127.0.0.1:0" };
        var error = await Assert.ThrowsAsync<GossipOptionsException>(
            () => GossipNode.StartAsync(options, cancellationToken: TestContext.Current.CancellationToken));
        Assert.Equal(2, error.Failures.Count);
        Assert.Contains("ClusterName", error.Message, StringComparison.Ordinal);
        Assert.Contains("NodeId", error.Message, StringComparison.Ordinal);
    }
}
