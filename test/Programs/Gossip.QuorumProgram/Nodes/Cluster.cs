using System.Globalization;
using Quorum.Tour;

namespace Quorum.Nodes;

/// <summary>The three processes and their data directories. Disposing it ends those that still run, and removes the directories.</summary>
internal sealed class Cluster : ProcessGroup<NodeProcess>
{
    public static readonly string[] Names = ["alpha", "beta", "gamma"];

    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("quorum-");

    // The seeds name nodes by address, so all addresses must be known before the first node starts.
    private readonly string[] _addresses =
    [
        .. FreePorts.Find(Names.Length).Select(static port => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{port}")),
    ];

    // A unique cluster name keeps concurrent runs apart, even if one run reuses a port that another has released.
    private readonly string _clusterName = string.Create(CultureInfo.InvariantCulture, $"quorum-{Environment.ProcessId}");

    public string DataOf(string name) => Path.Combine(_data.FullName, name);

    /// <summary>Gets the settings of a node. Its address and its directory are the same for each start.</summary>
    public NodeSettings Plan(string name) => new(name, _clusterName, _addresses[Array.IndexOf(Names, name)], _addresses, DataOf(name), Pace.TableTimeout);

    public string NameOf(string address) => Array.IndexOf(_addresses, address) is >= 0 and var index ? Names[index] : address;

    /// <summary>Replaces the addresses in a message from the library with the nodes' names.</summary>
    public string WithNames(string text) => _addresses.Aggregate(text, (result, address) => result.Replace(address, NameOf(address), StringComparison.Ordinal));

    public NodeProcess Start(NodeSettings settings) => Add(() => new NodeProcess(settings));

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        _data.Delete(recursive: true);
    }
}
