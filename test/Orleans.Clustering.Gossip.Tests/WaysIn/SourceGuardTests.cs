using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip;
using Gossip.Tests;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Samples;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>The further columns of the table: the guards that judge where a connection comes from, crossed with each port of a silo.</summary>
[Real]
public sealed class SourceGuardTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Allowed_networks_cover_each_port()
    {
        Skipping.Unless(!OperatingSystem.IsMacOS(), "macOS has only one address of loopback.");
        await using var cluster = new KeyedCluster { Key = null };
        var silo = await cluster.AddSiloAsync(configure: static silo => silo.AddGossip(static options => options.AllowedNetworks.Add("127.0.0.0/9")));

        Assert.Equal((true, true, true), await TryPortsAsync(silo, static () => From("127.0.0.1")));
        Assert.Equal((false, false, false), await TryPortsAsync(silo, static () => From("127.200.0.1")));
    }

    [Theory]
    [InlineData(null, false)]
    [InlineData(GrainConnections.Open, true)]
    public async Task Other_user_reaches_no_port_of_a_silo_without_a_key_unless_it_is_declared_open(GrainConnections? level, bool reachesOrleans)
    {
        OtherUser.Open(SocketType.Stream).Dispose();
        await using var cluster = new KeyedCluster { Key = null };
        var silo = await cluster.AddSiloAsync(level);

        Assert.Equal((true, true, true), await TryPortsAsync(silo, static () => From("127.0.0.1")));
        Assert.Equal((false, reachesOrleans, reachesOrleans), await TryPortsAsync(silo, static () => OtherUser.Open(SocketType.Stream)));
    }

    [Theory]
    [InlineData("10.0.0.4", "", false)]
    [InlineData("127.0.0.1", "", true)]
    [InlineData("10.0.0.4", "key", true)]
    [InlineData("10.0.0.4", "open", true)]
    [InlineData("10.0.0.4", "UseTls", true)]
    public void Silo_with_only_Tls_must_protect_its_ports_beyond_loopback(string address, string cure, bool isValid)
    {
        using var signer = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=silo", signer, HashAlgorithmName.SHA256).CreateSelfSigned(
            DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddYears(1000));
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.UseOrleans(silo =>
        {
            silo.Configure<EndpointOptions>(options =>
                (options.AdvertisedIPAddress, options.SiloPort, options.GatewayPort) = (IPAddress.Parse(address), FreePorts.FindConsecutive(1), 0));
            silo.UseGossipClustering((GossipClusteringOptions options) =>
            {
                options.Tls = new() { CertificateSelector = () => certificate, AuthoritiesSelector = () => [certificate] };
                options.GrainConnections = cure == "open" ? GrainConnections.Open : null;
                Array.ForEach(cure == "key" ? [GossipKeys.Generate()] : Array.Empty<string>(), options.EncryptionKeys.Add);
            });
            _ = cure == "UseTls" ? silo.UseTls(certificate) : silo;
        });
        using var host = builder.Build();

        var error = Record.Exception(host.Services.GetServices<IConfigurationValidator>().OfType<SiloClusteringValidator>().Single().ValidateConfiguration);

        Assert.Equal(isValid, error?.Message.Contains("Tls does not protect Orleans' silo port", StringComparison.Ordinal) != true);
    }

    private static Socket From(string address)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(new IPEndPoint(IPAddress.Parse(address), 0));
        return socket;
    }

    private static async Task<(bool Node, bool Silo, bool Gateway)> TryPortsAsync(IHost silo, Func<Socket> open)
    {
        var details = silo.Get<ILocalSiloDetails>();
        IPEndPoint[] ports = [silo.Get<GossipNode>().View.Local.Address, details.SiloAddress.Endpoint, details.GatewayAddress.Endpoint];
        var admitted = await Task.WhenAll(ports.Select(port => IsAdmittedAsync(open, port)));
        return (admitted[0], admitted[1], admitted[2]);
    }

    /// <summary>Each port closes a refused connection at once. It waits for the first message of another, or sends its own.</summary>
    private static async Task<bool> IsAdmittedAsync(Func<Socket> open, IPEndPoint port)
    {
        using var socket = open();
        try
        {
            await socket.ConnectAsync(port, Token);
            return await socket.ReceiveAsync(new byte[1], Token).AsTask().WaitAsync(TimeSpan.FromSeconds(3), Token) > 0;
        }
        catch (TimeoutException)
        {
            return true;
        }
        catch (SocketException e) when (e.SocketErrorCode != SocketError.ConnectionRefused)
        {
            // The port's reset can arrive before the connect has returned.
            return false;
        }
    }
}
