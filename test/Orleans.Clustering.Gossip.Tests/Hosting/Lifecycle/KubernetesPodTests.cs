using System.Net;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>
/// Tests the addresses of a silo with Orleans' Kubernetes hosting. No silo starts, so no API server is needed. That package reads the variables of the
/// process, and no other class of tests uses it.
/// </summary>
[Real]
public sealed class KubernetesPodTests : IDisposable
{
    private const string Pod = "192.0.2.7";

    private readonly Dictionary<string, string?> _variables = [];

    public KubernetesPodTests()
    {
        Set("POD_NAMESPACE", "shop");
        Set("POD_NAME", "localhost");
        Set("POD_IP", Pod);
    }

    public enum Order
    {
        BeforeOrleans,
        BeforeGossip,
        AfterGossip,
    }

    [Theory]
    [InlineData(Order.BeforeOrleans)]
    [InlineData(Order.BeforeGossip)]
    [InlineData(Order.AfterGossip)]
    public void Silo_and_node_advertise_the_address_of_the_pod(Order order)
    {
        using var host = Silo(order);

        var silo = host.Services.GetRequiredService<ILocalSiloDetails>();
        Assert.Equal(($"{Pod}:11111", $"{Pod}:30000"), ($"{silo.SiloAddress.Endpoint}", $"{silo.GatewayAddress.Endpoint}"));
        Assert.Equal(($"{Pod}:11511", null), (Options<GossipOptions>(host).BindAddress, Options<GossipOptions>(host).AdvertiseAddress));
        Validate(host);
    }

    [Theory]
    [InlineData(null, "0.0.0.0:11511")]
    [InlineData("2001:db8::7", "[2001:db8::7]:11511")]
    public void Node_does_not_bind_loopback_without_an_IPv4_variable(string? variable, string bindAddress)
    {
        Set("POD_IP", variable);
        using var host = Silo(Order.AfterGossip);

        Assert.Equal(bindAddress, Options<GossipOptions>(host).BindAddress);
    }

    [Fact]
    public void Configured_addresses_are_kept()
    {
        using var host = Silo(Order.AfterGossip, static silo => silo
            .Configure<EndpointOptions>(static options => options.AdvertisedIPAddress = IPAddress.Parse("192.0.2.8"))
            .UseGossipClustering(static options => options.BindAddress = "0.0.0.0:5000"));

        Assert.Equal(("192.0.2.8", "0.0.0.0:5000"), ($"{Options<EndpointOptions>(host).AdvertisedIPAddress}", Options<GossipOptions>(host).BindAddress));
        Validate(host);
    }

    [Theory]
    [InlineData("AdvertisedIPAddress", "127.0.0.1")]
    [InlineData("BindAddress", "127.0.0.1:0")]
    [InlineData("BindAddress", "[::1]:11511")]
    [InlineData("AdvertiseAddress", "localhost")]
    [InlineData("Web.Address", "127.0.0.1")]
    public void Loopback_address_is_refused(string option, string address)
    {
        using var host = Silo(Order.BeforeGossip, silo => _ = option switch
        {
            "BindAddress" => silo.UseGossipClustering(options => options.BindAddress = address),
            "AdvertiseAddress" => silo.UseGossipClustering(options => options.AdvertiseAddress = address),
            "Web.Address" => silo.UseGossipClustering(options => options.Web.Address = $"http://{address}:1/gossip"),
            _ => silo.Configure<EndpointOptions>(options => options.AdvertisedIPAddress = IPAddress.Parse(address)),
        });

        var error = Assert.Throws<OrleansConfigurationException>(() => Validate(host));
        Assert.Contains($"{option} is '{address}', a loopback address", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Pod_without_a_key_is_refused()
    {
        using var host = Silo(Order.AfterGossip, static silo => silo.UseGossipClustering(static options => options.EncryptionKeys.Clear()));

        Assert.Contains("EncryptionKeys", Assert.Throws<GossipOptionsException>(() => Validate(host)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Variable_alone_leaves_a_silo_on_loopback()
    {
        using var host = Silo(order: null);

        Assert.Equal((IPAddress.Loopback, null), (Options<EndpointOptions>(host).AdvertisedIPAddress, Options<GossipOptions>(host).BindAddress));
    }

    public void Dispose()
    {
        foreach (var (name, value) in _variables)
        {
            Environment.SetEnvironmentVariable(name, value);
        }
    }

    private static IHost Silo(Order? order, Action<ISiloBuilder>? configure = null)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        AddHosting(Order.BeforeOrleans);
        builder.UseOrleans(silo =>
        {
            AddHosting(Order.BeforeGossip);
            silo.UseGossipClustering(static options =>
            {
                options.EncryptionKeys.Add(GossipKeys.Generate());
                options.Table!.Founding = TableFounding.Single;
            });
            AddHosting(Order.AfterGossip);
            configure?.Invoke(silo);
        });
        return builder.Build();

        void AddHosting(Order now)
        {
            if (now == order)
            {
                builder.Services.UseKubernetesHosting(static hosting =>
                    hosting.Configure(
                        static options => options.GetClientConfiguration = static () => throw new InvalidOperationException("There is no API server.")));
            }
        }
    }

    private static T Options<T>(IHost host)
        where T : class => host.Services.GetRequiredService<IOptions<T>>().Value;

    private static void Validate(IHost host)
    {
        var silo = Options<EndpointOptions>(host);
        silo.SiloListeningEndpoint = silo.GatewayListeningEndpoint = new IPEndPoint(IPAddress.Loopback, 0); // the validator binds them
        host.Services.GetServices<IConfigurationValidator>().OfType<ClusteringOptionsValidator>().Single().ValidateConfiguration();
    }

    private void Set(string name, string? value)
    {
        _variables.TryAdd(name, Environment.GetEnvironmentVariable(name));
        Environment.SetEnvironmentVariable(name, value);
    }
}
