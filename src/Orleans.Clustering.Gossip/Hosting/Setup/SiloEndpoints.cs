using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>The only place that changes Orleans' endpoints. It chooses once, and gives each instance of the options the same result.</summary>
internal sealed class SiloEndpoints(
    TableMode mode, KubernetesPod pod, ISiloMachine machine, IEnumerable<IConfigureOptions<EndpointOptions>> setups, IServiceProvider services)
    : IPostConfigureOptions<EndpointOptions>, IValidateOptions<EndpointOptions>, IDisposable
{
    private readonly List<EndpointOptions> _readEarly = [];
    private LoopbackPorts? _ports;
    private bool _isReadingNode;

    /// <summary>Null until Orleans has read its endpoints, and permanently if the application has registered an instance of the options.</summary>
    public AddressChoice? Choice { get; private set; }

    public void PostConfigure(string? name, EndpointOptions options)
    {
        if (name != Options.DefaultName)
        {
            return;
        }

        // A program may derive the node's options from the endpoints, such as its ports from the silo port. It then sees only its own settings.
        if (_isReadingNode)
        {
            _readEarly.Add(options);
            return;
        }

        Choice ??= Choose(options);
        Apply(Choice, options);
    }

    /// <summary>Gives the final endpoints to the instances that were read early, because <c>ILocalSiloDetails</c> keeps the one that it got.</summary>
    /// <remarks>Only a validator runs after each <c>PostConfigure</c> of Orleans and of the application.</remarks>
    public ValidateOptionsResult Validate(string? name, EndpointOptions options)
    {
        if (name != Options.DefaultName || _isReadingNode)
        {
            return ValidateOptionsResult.Skip;
        }

        foreach (var early in _readEarly)
        {
            if (options.AdvertisedIPAddress is { } address)
            {
                early.AdvertisedIPAddress = address;
            }

            early.SiloPort = options.SiloPort;
            early.GatewayPort = options.GatewayPort;
        }

        _readEarly.Clear();
        return ValidateOptionsResult.Skip;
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
        if (mode.IsExternal)
        {
            return new(AddressSource.Application);
        }

        if (pod.IsHost)
        {
            var address = KubernetesPod.SiloAddress ?? SiloAddressRule.FindInPlaceOfLinkLocal(machine);
            return new(AddressSource.Pod, options.AdvertisedIPAddress is null ? address : null);
        }

        var rule = new SiloAddressRule(ConfiguredEndpoints.Read(options, setups), machine);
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
