using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>The only place that changes Orleans' endpoints. It chooses once, and gives each instance of the options the same result.</summary>
internal sealed class SiloEndpoints(
    TableMode mode, KubernetesPod pod, ISiloMachine machine, IEnumerable<IConfigureOptions<EndpointOptions>> setups, IServiceProvider services)
    : IPostConfigureOptions<EndpointOptions>, IDisposable
{
    private readonly List<(EndpointOptions Options, IPAddress? Address)> _readEarly = [];
    private LoopbackPorts? _ports;
    private bool _isReadingNode;

    /// <summary>Null until Orleans has read its endpoints.</summary>
    public AddressChoice? Choice { get; private set; }

    public void PostConfigure(string? name, EndpointOptions options)
    {
        if (name != Options.DefaultName)
        {
            return;
        }

        // A program may derive the node's options from the endpoints, such as all its ports from the silo port. It then gets those that it has set itself.
        if (_isReadingNode)
        {
            _readEarly.Add((options, options.AdvertisedIPAddress));
            return;
        }

        Choice ??= Choose(options);
        Apply(Choice, options);

        // ILocalSiloDetails keeps the instance that it got. One whose address the application has changed meanwhile stays as it is.
        foreach (var (early, _) in _readEarly.Where(static early => ReferenceEquals(early.Options.AdvertisedIPAddress, early.Address)))
        {
            Apply(Choice, early);
        }

        _readEarly.Clear();
    }

    public void Dispose() => _ports?.Dispose();

    private void Apply(AddressChoice choice, EndpointOptions options)
    {
        if (choice.Address is { } address)
        {
            options.AdvertisedIPAddress = address;
        }

        if (_ports is not null)
        {
            options.SiloPort = _ports.Silo.Number;
            options.GatewayPort = _ports.Gateway.Number;
        }
    }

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
