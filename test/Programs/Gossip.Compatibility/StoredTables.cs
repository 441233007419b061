using System.Globalization;
using System.Reflection;
using System.Text;

namespace Gossip.Compatibility;

/// <summary>
/// Makes tables as users would, ends all nodes as a crash does, and writes what is in their data directories, and what was in the table, as text.
/// </summary>
public static class StoredTables
{
    /// <summary>The cluster that the directories belong to.</summary>
    public const string Cluster = "stored";

    private const int CheckpointBytes = 1024 * 1024;
    private const int MaxRowBytes = 64 * 1024;

    /// <summary>Writes one file for each scenario.</summary>
    public static async Task WriteAsync(string folder)
    {
        await WriteAsync(folder, "log", LogAsync);
        await WriteAsync(folder, "checkpoint", CheckpointAsync);
        await WriteAsync(folder, "reconfigured", ReconfiguredAsync);
        await WriteAsync(folder, "succeeded", SucceededAsync);
    }

    /// <summary>One voter, and rows of every kind.</summary>
    private static async Task LogAsync(Scenario scenario)
    {
        var node = await scenario.StartAsync(1, TableFounding.Single);
        await InsertAsync(node, "empty", []);
        await InsertAsync(node, "bytes", [0, 1, 254, 255]);
        await InsertAsync(node, "Schlüssel 鍵", "Wert"u8.ToArray());
        await InsertAsync(node, "ended", [1], isTerminal: true);
        await InsertAsync(node, "changed", [1]);
        await UpdateAsync(node, "changed", [2, 3]);
        await scenario.EndAsync(node);
    }

    /// <summary>A checkpoint with later changes. It is written while the rows are small, so that it is small.</summary>
    private static async Task CheckpointAsync(Scenario scenario)
    {
        var node = await scenario.StartAsync(1, TableFounding.Single);
        await InsertAsync(node, "kept", "before the checkpoint"u8.ToArray());
        await InsertAsync(node, "grown", []);
        while (scenario.LogBytes(1) < CheckpointBytes - (MaxRowBytes * 3 / 2))
        {
            await UpdateAsync(node, "grown", new byte[MaxRowBytes / 2]);
        }

        while (scenario.LogBytes(1) > CheckpointBytes / 2)
        {
            await UpdateAsync(node, "grown", new byte[1024]);
        }

        await UpdateAsync(node, "grown", [7]);
        await InsertAsync(node, "late", "after the checkpoint"u8.ToArray());
        await scenario.EndAsync(node);
    }

    /// <summary>Three voters. One was lost for good, and another node replaced it.</summary>
    private static async Task ReconfiguredAsync(Scenario scenario)
    {
        GossipNode[] nodes = [await scenario.StartAsync(1, TableFounding.Single), await scenario.StartAsync(2), await scenario.StartAsync(3)];
        await UntilAsync(nodes, status => status.Voters.Length == 3);
        await InsertAsync(nodes[0], "before", [1]);
        var next = await scenario.StartAsync(4);
        await scenario.LoseAsync(nodes[2]);
        await UntilAsync([nodes[0], nodes[1], next], status => status.IsVoter && status.Voters.Length == 3);
        await InsertAsync(next, "after", [2]);
        await scenario.EndAsync(nodes[0], nodes[1], next);
    }

    /// <summary>Most of the voters were lost for good, and an operator had the table recovered from what was left.</summary>
    private static async Task SucceededAsync(Scenario scenario)
    {
        GossipNode[] nodes = [await scenario.StartAsync(1, TableFounding.Single), await scenario.StartAsync(2), await scenario.StartAsync(3)];
        await UntilAsync(nodes, status => status.Voters.Length == 3);
        await InsertAsync(nodes[0], "before", [1]);
        await Task.WhenAll(scenario.LoseAsync(nodes[1]), scenario.LoseAsync(nodes[2]));
        await UntilAsync([nodes[0]], status => !status.HasQuorum);
        await nodes[0].TableRecovery.RecoverAsync();
        await UntilAsync([nodes[0]], status => status.HasQuorum);
        await InsertAsync(nodes[0], "after", [2]);
        await scenario.EndAsync(nodes[0]);
    }

    private static async Task WriteAsync(string folder, string name, Func<Scenario, Task> run)
    {
        var scenario = new Scenario();
        await run(scenario);
        Directory.CreateDirectory(folder);
        await File.WriteAllTextAsync(Path.Combine(folder, name + ".txt"), scenario.Text.ToString());
        Console.WriteLine($"{name}: {scenario.Text.Length} characters");
    }

    private static async Task InsertAsync(GossipNode node, string key, byte[] value, bool isTerminal = false) =>
        Demand(await node.Table.InsertRowAsync(key, value, (await node.Table.ReadAllAsync()).Version, isTerminal));

    private static async Task UpdateAsync(GossipNode node, string key, byte[] value)
    {
        var table = await node.Table.ReadAllAsync();
        Demand(await node.Table.UpdateRowAsync(key, value, table.Find(key)!.Etag, table.Version));
    }

    private static void Demand(bool done)
    {
        if (!done)
        {
            throw new InvalidOperationException("A change was refused.");
        }
    }

    private static async Task UntilAsync(GossipNode[] nodes, Func<TableStatus, bool> condition)
    {
        while (!(await Task.WhenAll(nodes.Select(node => node.GetTableStatusAsync()))).All(condition))
        {
            await Task.Delay(20);
        }
    }

    /// <summary>Nodes with directories, and what they leave.</summary>
    private sealed class Scenario
    {
        private readonly string _folder = Directory.CreateTempSubdirectory("gossip-stored-").FullName;
        private string? _seed;

        /// <summary>Lines: the table, its voters and rows, and each file in hexadecimal digits.</summary>
        public StringBuilder Text { get; } = new();

        public async Task<GossipNode> StartAsync(int number, TableFounding founding = TableFounding.Never)
        {
            var options = new GossipOptions
            {
                ClusterName = Cluster,
                NodeId = Id(number),
                BindAddress = "127.0.0.1:0",
                Profile = GossipProfile.Local,
                Table = new TableOptions { Founding = founding, DataDirectory = Path.Combine(_folder, Id(number)) },
            };
            if (_seed is not null)
            {
                options.Seeds.Add(_seed);
            }

            var node = await GossipNode.StartAsync(options);
            _seed ??= node.View.Local.Address.ToString();
            return node;
        }

        public long LogBytes(int number) => Files(number, "log-*").Sum(file => file.Length);

        /// <summary>Ends a node for good: its directory is not written down.</summary>
        public async Task LoseAsync(GossipNode node)
        {
            await KillAsync(node);
            Directory.Delete(Path.Combine(_folder, node.Id.ToString()), recursive: true);
        }

        /// <summary>Writes down what the nodes know, ends them all at once, and writes down what they kept.</summary>
        public async Task EndAsync(params GossipNode[] nodes)
        {
            var table = await nodes[0].Table.ReadAllAsync();
            var status = await nodes[0].GetTableStatusAsync();
            Write($"table {status.Incarnation} {status.Epoch} {table.Version.Number} {table.Version.Etag}");
            foreach (var voter in status.Voters)
            {
                Write($"voter {voter.Node}");
            }

            foreach (var row in table.Rows)
            {
                Write(
                    $"row {Convert.ToHexStringLower(Encoding.UTF8.GetBytes(row.Key))} {row.Etag} {row.IsTerminal} {Convert.ToHexStringLower(row.Value.Span)}");
            }

            var ids = nodes.Select(node => node.Id.ToString()).ToList();
            await Task.WhenAll(nodes.Select(KillAsync));
            foreach (var file in ids.SelectMany(id => new DirectoryInfo(Path.Combine(_folder, id)).EnumerateFiles())
                .OrderBy(file => file.FullName, StringComparer.Ordinal))
            {
                Write($"file {file.Directory!.Name} {file.Name} {Convert.ToHexStringLower(await File.ReadAllBytesAsync(file.FullName))}");
            }

            Directory.Delete(_folder, recursive: true);
        }

        private static string Id(int number) => number.ToString("x32", CultureInfo.InvariantCulture);

        /// <summary>Ends the node as a crash would, without a message to others. There is no public method for that, because users end processes.</summary>
        private static async Task KillAsync(GossipNode node)
        {
            var runtime = typeof(GossipNode).GetProperty("RuntimeOrNull", BindingFlags.Instance | BindingFlags.NonPublic)!.GetValue(node)!;
            await (ValueTask)runtime.GetType().GetMethod("DisposeAsync")!.Invoke(runtime, null)!;
        }

        private IEnumerable<FileInfo> Files(int number, string pattern) => new DirectoryInfo(Path.Combine(_folder, Id(number))).EnumerateFiles(pattern);

        private void Write(FormattableString line) => Text.Append(line.ToString(CultureInfo.InvariantCulture).TrimEnd()).Append('\n');
    }
}
