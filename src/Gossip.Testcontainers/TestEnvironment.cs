using System.Globalization;
using Docker.DotNet.Models;
using Gossip.Containers;
using Orleans.Clustering.Gossip;

namespace Gossip.Testcontainers;

/// <summary>Gives a container the <see cref="TestVariables"/>. They follow from what the test has made of the container, so they are added last.</summary>
/// <param name="Settings">The cluster's settings.</param>
/// <param name="ClientHasTls">Whether the client can speak gossip's TLS.</param>
internal sealed record TestEnvironment(ClusterSettings Settings, bool ClientHasTls)
{
    public void AddToContainer(CreateContainerParameters container) => Add(container, TestVariables.Undo, ListUndone(container));

    /// <param name="container">The silo's container.</param>
    /// <param name="nodes">For the first silos, the number of containers that can create the table. Otherwise null.</param>
    public void AddToSilo(CreateContainerParameters container, int? nodes)
    {
        var undone = ListUndone(container);
        if (container.Env.Contains($"{TestVariables.DataDirectory}={ClusterSettings.DataDirectory}"))
        {
            undone.Add(nameof(TableOptions.DataDirectory));
        }

        // This takes the place of `gossip table init`, whose own voter the silos could not reach in the test's process.
        if (nodes is not null && container.Env.Contains($"Gossip__Table__Founding={TableFounding.Seeds}"))
        {
            undone.Add(nameof(TableOptions.Founding));
        }

        if (Settings.DetectsFailuresQuickly && !HasVariable(container, nameof(GossipClusteringOptions.DeathVotes)))
        {
            undone.Add(nameof(GossipClusteringOptions.DeathVotes)); // it would override the limit of a pause
        }

        var host = container.HostConfig ?? new();
        var mounts = host.Mounts?.Select(static mount => mount.Target) ?? [];
        var binds = host.Binds?.Select(static bind => bind.Split(':').Last(static part => part.StartsWith('/'))) ?? [];
        Add(container, TestVariables.Undo, undone);
        Add(container, TestVariables.Mounts, [.. mounts.OfType<string>(), .. binds, .. host.Tmpfs?.Keys ?? []]);
        Add(container, TestVariables.Ports, host.PortBindings?.Keys.Select(static port => port.Split('/')[0]) ?? []);

        if (nodes is { } first)
        {
            Add(container, TestVariables.FirstSilos, [first.ToString(CultureInfo.InvariantCulture)]);
        }

        // A test that sets the number itself may add the missing silos meanwhile.
        if (nodes is { } count && container.Env.Contains(FormattableString.Invariant($"Gossip__Table__InitialNodes={Settings.Silos.Count}")))
        {
            Add(container, TestVariables.Nodes, [count.ToString(CultureInfo.InvariantCulture)]);
        }
    }

    private static bool HasVariable(CreateContainerParameters container, string option) => container.Env
        .Select(static variable => variable.Replace(":", "__", StringComparison.Ordinal))
        .Any(variable => variable.StartsWith($"Gossip__{option}", StringComparison.OrdinalIgnoreCase)
            || variable.StartsWith($"Orleans__Clustering__{option}", StringComparison.OrdinalIgnoreCase));

    private static void Add(CreateContainerParameters container, string name, IEnumerable<string> values) =>
        container.Env = [.. container.Env, $"{name}={string.Join(TestVariables.Separator, values)}"];

    /// <summary>An option stays if the test has set it with a variable.</summary>
    private List<string> ListUndone(CreateContainerParameters container)
    {
        List<string> options =
        [
            nameof(GossipOptions.AllowedNetworks), nameof(GossipOptions.AdvertiseAddress), nameof(GossipOptions.DnsServers), nameof(GossipOptions.SeedsFile),
        ];
        if (!ClientHasTls)
        {
            options.Add(nameof(GossipOptions.Tls));
        }

        return options.FindAll(option => !HasVariable(container, option));
    }
}
