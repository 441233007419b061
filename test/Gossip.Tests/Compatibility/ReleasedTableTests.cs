using System.Text;
using Gossip.Tests.Node;
using Gossip.Tests.Transport;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests.Compatibility;

/// <summary>Data directories written by version 0.1 (see test/Programs/Gossip.Compatibility) open with all their data.</summary>
[Real]
public sealed class ReleasedTableTests : IAsyncDisposable
{
    private readonly LocalCluster _cluster = new() { Name = Stored.Cluster, StopsAtOnce = true };

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Theory]
    [InlineData("log")]
    [InlineData("checkpoint")]
    [InlineData("reconfigured")]
    [InlineData("succeeded")]
    public async Task Released_directory_opens_with_every_row_and_voter(string scenario)
    {
        var stored = new Stored(scenario);
        foreach (var id in stored.Unpack(_cluster))
        {
            await StartAsync(id);
        }

        foreach (var node in _cluster.Nodes)
        {
            var table = await node.Table.ReadAllAsync(Token);
            Assert.Equal(stored.Version, $"{table.Version.Number} {table.Version.Etag}");
            Assert.Equal(stored.Rows, table.Rows.Select(Line));
            await Awaiting.UntilAsync(async () => (await node.GetTableStatusAsync(Token)).Voters.All(voter => voter.State == TableVoterState.Serving));
            var status = await node.GetTableStatusAsync(Token);
            Assert.Equal(stored.Table, $"{status.Incarnation} {status.Epoch}");
            Assert.Equal(stored.Voters, status.Voters.Select(voter => $"{voter.Node}"));
        }

        // The table continues from there.
        var before = await _cluster[0].Table.ReadAllAsync(Token);
        Assert.True(await _cluster[0].Table.InsertRowAsync("today", new byte[1], before.Version, cancellationToken: Token));
        Assert.Equal(before.Version.Number + 1, (await _cluster[^1].Table.ReadAllAsync(Token)).Version.Number);
    }

    /// <summary>A crash during a write leaves an incomplete frame, whose reply was never sent.</summary>
    [Theory]
    [InlineData("log", "changed")]
    [InlineData("checkpoint", "late")]
    public async Task Released_directory_with_a_torn_tail_opens_without_the_last_write(string scenario, string last)
    {
        var stored = new Stored(scenario);
        var id = Assert.Single(stored.Unpack(_cluster));
        var log = Directory.GetFiles(_cluster.DirectoryOf(id), "log-*").Single();
        await using (var file = File.OpenWrite(log))
        {
            file.SetLength(file.Length - 1);
        }

        await StartAsync(id);
        var table = await _cluster[0].Table.ReadAllAsync(Token);
        string[] others = [.. stored.Rows.Where(row => !row.StartsWith(Hex(last), StringComparison.Ordinal))];
        Assert.Equal(stored.Rows.Length - 1, others.Length);
        Assert.Equal(others, table.Rows.Where(row => row.Key != last).Select(Line));
        Assert.DoesNotContain(stored.Rows.Except(others).Single(), table.Rows.Select(Line));
    }

    private async Task StartAsync(string id)
    {
        var table = new TableOptions { DataDirectory = _cluster.DirectoryOf(id), Founding = TableFounding.Never, OperationTimeout = TimeSpan.FromSeconds(30) };
        var node = await _cluster.AddAsync(options => options.Table = table);
        Assert.Equal(id, $"{node.Id}"); // whatever its address
    }

    private static string Line(TableRow row) => $"{Hex(row.Key)} {row.Etag} {row.IsTerminal} {Convert.ToHexStringLower(row.Value.Span)}".TrimEnd();

    private static string Hex(string text) => Convert.ToHexStringLower(Encoding.UTF8.GetBytes(text));

    /// <summary>What was written down of one cluster.</summary>
    private sealed class Stored
    {
        public const string Cluster = "stored";

        private readonly string[][] _lines;

        public Stored(string scenario)
        {
            _lines =
            [
                .. RepositoryFile.Read("test", "Gossip.Tests", "Compatibility", "Released", scenario + ".txt")
                    .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                    .Select(static line => line.Split(' ', 2)),
            ];
            var table = Of("table").Single().Split(' ');
            (Table, Version) = ($"{table[0]} {table[1]}", $"{table[2]} {table[3]}");
        }

        public string Table { get; }

        public string Version { get; }

        public string[] Voters => Of("voter");

        public string[] Rows => Of("row");

        /// <summary>Creates the directories, and returns the nodes that they belong to.</summary>
        public string[] Unpack(LocalCluster cluster)
        {
            var files = Of("file").Select(static line => line.Split(' ')).ToList();
            foreach (var file in files)
            {
                Directory.CreateDirectory(cluster.DirectoryOf(file[0]));
                File.WriteAllBytes(Path.Combine(cluster.DirectoryOf(file[0]), file[1]), file.Length > 2 ? Convert.FromHexString(file[2]) : []);
            }

            return [.. files.Select(static file => file[0]).Distinct()];
        }

        private string[] Of(string kind) => [.. _lines.Where(line => line[0] == kind).Select(static line => line[1])];
    }
}
