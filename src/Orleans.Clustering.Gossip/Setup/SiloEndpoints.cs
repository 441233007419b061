using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>The only place that changes Orleans' endpoints. It chooses once, and gives each instance of the options the same result.</summary>
internal sealed class SiloEndpoints(
    TableMode mode, KubernetesPod pod, ISiloMachine machine, IEnumerable<IConfigureOptions<EndpointOptions>> setups, IServiceProvider services)
    : IPostConfigureOptions<EndpointOptions>, IDisposable
{
    private LoopbackPorts? _ports;
    private bool _isReadingNode;

    /// <summary>Null until Orleans has read its endpoints.</summary>
    public AddressChoice? Choice { get; private set; }

    public void PostConfigure(string? name, EndpointOptions options)
    {
        // A program may derive the node's options from the endpoints, such as all its ports from the silo port. It then gets those that it has set itself.
        if (_isReadingNode || name != Options.DefaultName)
        {
            return;
        }

        Choice ??= Choose(options);
        if (Choice.Address is { } address)
        {
            options.AdvertisedIPAddress = address;
        }

        if (_ports is not null)
        {
            options.SiloPort = _ports.Silo.Number;
            options.GatewayPort = _ports.Gateway.Number;
        }
    }

    public void Dispose() => _ports?.Dispose();

    private AddressChoice Choose(EndpointOptions options)
    {
        if (mode.IsBeside)
        {
            return new(AddressSource.Application);
        }

        if (pod.IsHost)
        {
            return new(AddressSource.Pod, options.AdvertisedIPAddress is null ? KubernetesPod.SiloAddress : null);
        }

        var rule = new SiloAddressRule(GivenEndpoints.Read(options, setups), machine);
        if (rule.IsNamed)
        {
            return new(AddressSource.Application);
        }

        var node = ReadNode();
        var choice = rule.Choose(node);
        if (choice.Source == AddressSource.Development)
        {
            _ports = new LoopbackPorts(LoopbackPorts.PortOnLoopback(node)!.Value);
        }

        return choice;
    }

    private GossipClusteringOptions ReadNode()
    {
        _isReadingNode = true;
        try
        {
            return services.GetRequiredService<IOptions<GossipClusteringOptions>>().Value;
        }
        finally
        {
            _isReadingNode = false;
        }
    }
}
