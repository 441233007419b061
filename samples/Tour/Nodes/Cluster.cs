using System.Collections.Concurrent;
using System.Globalization;

namespace Tour.Nodes;

/// <summary>The three processes of the tour. Disposing it ends those that still run.</summary>
internal sealed class Cluster : ProcessGroup<NodeProcess>
{
    public const string Web = "web";
    public const string Worker = "worker";

    /// <summary>Any free port of this machine, so that several tours can run at the same time.</summary>
    private const string AnyPort = "127.0.0.1:0";

    private readonly ConcurrentDictionary<string, string> _names = [];
    private readonly ConcurrentDictionary<string, string> _addresses = [];

    // A unique cluster name keeps concurrent tours apart, even if one tour reuses a port that another has released.
    private readonly string _clusterName = string.Create(CultureInfo.InvariantCulture, $"tour-{Environment.ProcessId}");

    /// <summary>The node that is the seed of the others.</summary>
    public NodeProcess Alpha => this["alpha"];

    public NodeProcess Beta => this["beta"];

    public NodeProcess Gamma => this["gamma"];

    /// <summary>Gets the settings of a node by its name. A restarted node gets its previous address.</summary>
    public NodeSettings Plan(string name, string? seed) => new(
        name,
        _clusterName,
        name switch
        {
            "alpha" => [Web],
            "beta" => [Worker],
            _ => [Web, Worker],
        },
        _addresses.GetValueOrDefault(name, AnyPort),
        seed);

    /// <summary>Starts a process, and waits until its node runs.</summary>
    /// <returns>The process.</returns>
    public async Task<NodeProcess> StartAsync(NodeSettings settings, CancellationToken cancellationToken)
    {
        var node = Add(() => new NodeProcess(settings));
        var first = await node.WhenAsync<Snapshot>("its own start", _ => true, cancellationToken);
        _names[first.Local.Id] = settings.Name;
        _addresses[settings.Name] = first.Local.Address;
        return node;
    }

    public string NameOf(string id) => _names.GetValueOrDefault(id, id);
}
