using System.Globalization;
using System.Net;
using Gossip;
using Gossip.Containers;
using Gossip.Node;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>Ends the startup of a silo of Orleans.Gossip.Testcontainers if one of its settings cannot work there. The test would wait for minutes.</summary>
internal sealed class TestSiloCheck(IOptions<GossipClusteringOptions> options, IOptions<EndpointOptions> endpoints, ISiloMachine machine)
    : IConfigurationValidator
{
    private const string UseWithPorts = "Pass the silos' ports to WithPorts of the SiloClusterBuilder.";

    public static void Register(IServiceCollection services)
    {
        if (TestVariables.Read(TestVariables.Ports).Length > 0)
        {
            services.AddSingleton<IConfigurationValidator, TestSiloCheck>();
        }
    }

    public void ValidateConfiguration()
    {
        List<string> problems = [.. CheckNode(options.Value), .. CheckSilo(endpoints.Value), .. CheckFounding(options.Value.Table)];
        if (problems.Count > 0)
        {
            throw new OrleansConfigurationException($"This silo cannot run in a test's container. {string.Join(' ', problems)}");
        }
    }

    private IEnumerable<string> CheckNode(GossipOptions node)
    {
        if (node.WebOnly)
        {
            yield return "WebOnly is set, but the test reaches a silo only at its gossip port. Let configuration set that option, and turn it off in the test.";
            yield break;
        }

        var option = node.AdvertiseAddress is null ? nameof(node.BindAddress) : nameof(node.AdvertiseAddress);
        var address = node.AdvertiseAddress ?? node.BindAddress;
        var hosts = machine.Resolve(AddressRule.HostOf(address));
        if (hosts.Count > 0 && !hosts.Any(host => MachineAddresses.IsUnspecified(host) || IsOwn(host)))
        {
            yield return $"{option} is '{address}', which is not the container's address. Move that setting from the code to the section Gossip.";
        }

        var advertisedPort = node.AdvertiseAddress is { } advertised ? GossipPorts.PortOf(advertised) : 0;
        var port = advertisedPort == 0 && node.BindAddress is { } bind ? GossipPorts.PortOf(bind) : advertisedPort;
        if (port != 0 && !IsPublished(port))
        {
            yield return FormattableString.Invariant($"{option} has the port {port}, which the test does not publish. {UseWithPorts}");
        }
    }

    private IEnumerable<string> CheckSilo(EndpointOptions silo)
    {
        if (silo.AdvertisedIPAddress is { } address && !IsOwn(address))
        {
            yield return $"Orleans' AdvertisedIPAddress is {address}, which is not the container's address. "
                + "Leave it unset in code, and let the test set the variable Orleans__Endpoints__AdvertisedIPAddress to an empty text.";
        }

        var port = silo.GatewayListeningEndpoint?.Port ?? silo.GatewayPort;
        if (silo.GatewayPort != 0 && !IsPublished(port))
        {
            yield return FormattableString.Invariant($"Orleans' gateway has the port {port}, which the test does not publish. {UseWithPorts}");
        }
    }

    private static IEnumerable<string> CheckFounding(TableOptions? table)
    {
        if (table is null || !int.TryParse(TestVariables.Read(TestVariables.Nodes).FirstOrDefault(), CultureInfo.InvariantCulture, out var nodes))
        {
            yield break;
        }

        var needed = table.Founding is TableFounding.Default or TableFounding.Seeds ? table.InitialNodes : 0;
        if (needed == nodes && !table.Votes)
        {
            yield return "Table.Votes is false, but the first table waits for all of the test's first silos. Add this silo with AddSiloAsync, "
                + "or let the test set the variable Gossip__Table__InitialNodes to the number of silos that may vote.";
        }

        if (needed > nodes)
        {
            yield return FormattableString.Invariant(
                $"Table.InitialNodes is {needed}, but the test starts only {nodes} containers. Add silos, or move that setting to the section Gossip.");
        }
    }

    private static bool IsPublished(int port) =>
        TestVariables.Read(TestVariables.Ports).Contains(port.ToString(CultureInfo.InvariantCulture), StringComparer.Ordinal);

    private bool IsOwn(IPAddress address) => machine.Addresses.Find(address) is not null;
}
