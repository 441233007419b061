using System.Globalization;
using Gossip.Paxos;
using Gossip.Tables;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node.Registers;

/// <summary>Bootstrap by a number of nodes, and succession of the table after losses, with the <c>RegisterHost</c> of real nodes.</summary>
[Virtual]
public sealed class TableSuccessionTests : IAsyncDisposable
{
    private const int Founders = 3;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private readonly LocalCluster _cluster = new();
    private readonly string _directory = Path.Combine(Path.GetTempPath(), "gossip-successor-" + Guid.NewGuid().ToString("N"));

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        foreach (var node in _cluster.Nodes.ToList())
        {
            await node.StopAsync(new CancellationToken(canceled: true));
        }

        if (Directory.Exists(_directory))
        {
            Directory.Delete(_directory, recursive: true);
        }
    }

    [Fact]
    public async Task Three_initial_nodes_bootstrap_one_table()
    {
        var first = await FounderAsync(0);
        await Awaiting.UntilAsync(async () =>
            (await first.GetTableStatusAsync(Token)).Diagnosis.Contains("1 of 3 initial nodes are present", StringComparison.Ordinal));

        var second = await FounderAsync(1);
        var third = await FounderAsync(2);
        await Awaiting.UntilAsync(async () => (await second.GetTableStatusAsync(Token)).IsFounded && (await first.GetTableStatusAsync(Token)).IsFounded);
        await WriteAsync(first, "first");
        await WriteAsync(third, "third");

        var tables = await Task.WhenAll(new[] { first, second, third }.Select(HistoryIdAsync));
        Assert.Single(tables.Distinct());
        Assert.Equal(["first", "third"], await KeysAsync(second));
    }

    [Fact]
    public async Task Successor_continues_when_most_voters_in_memory_restart()
    {
        var (voters, reader) = await FoundAsync(isDurable: false);
        var version = await WriteAsync(reader, "before");
        var before = await HistoryIdAsync(reader);
        var successions = reader.TableRecovery.NextSuccessionAsync(Token);

        await _cluster.KillAsync(voters[0]);
        await _cluster.KillAsync(voters[1]);
        await FounderAsync(0);
        await FounderAsync(1);

        var succession = await successions.WaitAsync(Patience, VirtualRun.TimeOfTest, Token);
        Assert.Equal((before.Incarnation, before.Ordinal + 1), (succession.Table, succession.Ordinal));
        var after = await WriteAsync(reader, "after");
        Assert.True(after > version + TableState.SuccessorJump, $"{version}, then {after}");
        Assert.Equal(["after", "before"], await KeysAsync(reader));
        await Awaiting.UntilAsync(async () => (await Task.WhenAll(_cluster.Nodes.Select(HistoryIdAsync))).Distinct().Count() == 1);
    }

    /// <summary>The seeds forgot the table and find each other at once. The node that remembers it is in no list.</summary>
    [Fact]
    public async Task Member_outside_the_seeds_saves_the_table_when_all_seeds_restart()
    {
        var addresses = await FreeAddressesAsync(Founders);
        var seeds = await Task.WhenAll(addresses.Select(address => SeedAsync(address, addresses)));
        await Awaiting.UntilAsync(async () =>
            (await Task.WhenAll(seeds.Select(seed => seed.GetTableStatusAsync(Token)))).All(status => status is { IsVoter: true, Voters.Length: Founders }));
        var reader = await ReaderAsync(isDurable: false);
        await WriteAsync(reader, "before");
        Assert.Equal(["before"], await KeysAsync(reader));
        var before = await HistoryIdAsync(reader);

        await Task.WhenAll(seeds.Select(_cluster.KillAsync));
        await Task.WhenAll(addresses.Select(address => SeedAsync(address, addresses)));

        await Awaiting.UntilAsync(
            async () => (await Task.WhenAll(_cluster.Nodes.Select(HistoryIdAsync))).All(historyId => historyId.Parent == before.Incarnation));
        Assert.Equal(["before"], await KeysAsync(reader));
    }

    /// <summary>The node alone is a majority of its list, and the others continue without it.</summary>
    [Fact]
    public async Task Only_seed_creates_no_second_table_after_a_restart_in_memory()
    {
        var addresses = await FreeAddressesAsync(1);
        var seed = await SeedAsync(addresses[0], addresses);
        GossipNode[] others = [await _cluster.AddAsync(Voter), await _cluster.AddAsync(Voter)];
        await Awaiting.UntilAsync(async () =>
            (await Task.WhenAll(others.Select(other => other.GetTableStatusAsync(Token)))).All(status => status is { IsVoter: true, Voters.Length: 3 }));
        await WriteAsync(others[0], "before");
        var before = await HistoryIdAsync(others[0]);

        await _cluster.KillAsync(seed);
        seed = await SeedAsync(addresses[0], addresses);

        await Awaiting.UntilAsync(async () => (await seed.GetTableStatusAsync(Token)).IsFounded);
        Assert.Equal(before.Incarnation, (await HistoryIdAsync(seed)).Incarnation);
        Assert.Equal(["before"], await KeysAsync(seed));

        static void Voter(GossipOptions options) => options.Table = new TableOptions { Founding = TableFounding.Never, OperationTimeout = Patience };
    }

    [Fact]
    public async Task Operator_recovers_a_lost_majority_and_old_voters_follow_or_stop()
    {
        var (voters, reader) = await FoundAsync(isDurable: true);
        var version = await WriteAsync(reader, "before");
        await _cluster.KillAsync(voters[0]);
        await _cluster.KillAsync(voters[1]);
        await Awaiting.UntilAsync(async () => !(await voters[2].GetTableStatusAsync(Token)).HasQuorum);

        reader.TableOrNull!.Client.Timeout = Timeout;
        var refused = await Assert.ThrowsAsync<TableUnavailableException>(() => WriteAsync(reader, "refused"));
        reader.TableOrNull!.Client.Timeout = Patience;
        Assert.Contains("`gossip table recover`, or with GossipNode.RecoverAsync", refused.Message, StringComparison.Ordinal);
        var stores = await voters[2].TableRecovery.SurveyAsync(Token);
        Assert.Equal(new[] { voters[2].Id, reader.Id }.Order(), stores.Select(store => store.Node).Order());
        Assert.True(stores[0].Version >= version, string.Join(' ', stores));

        var succession = await voters[2].TableRecovery.RecoverAsync(Token).WaitAsync(Patience, VirtualRun.TimeOfTest, Token);
        Assert.Equal(1, succession.Ordinal);
        await Awaiting.UntilAsync(async () => (await HistoryIdAsync(reader)).Incarnation == succession.Successor);
        var after = await WriteAsync(reader, "after");
        Assert.True(after > version + TableState.SuccessorJump, $"{version}, then {after}");
        Assert.Equal(["after", "before"], await KeysAsync(reader));
        await Assert.ThrowsAsync<TableRecoveryException>(() => reader.TableRecovery.RecoverAsync(Token));

        // A node that missed a succession follows the successor.
        var back = await FounderAsync(0, isDurable: true);
        await Awaiting.UntilAsync(async () => (await HistoryIdAsync(back)).Incarnation == succession.Successor);
        Assert.Equal(["after", "before"], await KeysAsync(back));

        // A node that missed two successors, and meets no member that knows the first one, cannot recognise the second one.
        await _cluster.KillAsync(back);
        await _cluster.KillAsync(voters[2]);
        await Awaiting.UntilAsync(async () => !(await reader.GetTableStatusAsync(Token)).HasQuorum);
        Assert.Equal(2, (await reader.TableRecovery.RecoverAsync(Token).WaitAsync(Patience, VirtualRun.TimeOfTest, Token)).Ordinal);
        await _cluster.KillAsync(reader);
        reader = await ReaderAsync(isDurable: true);
        var stranger = await FounderAsync(1, isDurable: true);
        await Awaiting.UntilAsync(async () => await SupersessionAsync(stranger) is not null);
        stranger.TableOrNull!.Client.Timeout = Timeout;
        var superseded = await Assert.ThrowsAsync<TableSupersededException>(() => stranger.Table.ReadAllAsync(Token));
        Assert.Contains("may have the only copy of some data. Keep it", superseded.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<TableSupersededException>(() => WriteAsync(stranger, "stranger"));
        Assert.Equal(["after", "before"], await KeysAsync(reader));
    }

    /// <summary>Three bootstrap nodes that vote, and one more node that may vote.</summary>
    private async Task<(GossipNode[] Voters, GossipNode Reader)> FoundAsync(bool isDurable)
    {
        var voters = new GossipNode[Founders];
        for (var i = 0; i < Founders; i++)
        {
            voters[i] = await FounderAsync(i, isDurable);
        }

        await Awaiting.UntilAsync(async () => (await Task.WhenAll(voters.Select(voter => voter.GetTableStatusAsync(Token)))).All(
            status => status is { IsVoter: true, Voters.Length: Founders }));
        var reader = await ReaderAsync(isDurable);
        await Awaiting.UntilAsync(async () => (await reader.GetTableStatusAsync(Token)).Voters.Length == Founders);
        return (voters, reader);
    }

    /// <summary>Gets free addresses, because the list of bootstrap nodes must be known before the first one starts.</summary>
    private async Task<string[]> FreeAddressesAsync(int count)
    {
        var nodes = await Task.WhenAll(Enumerable.Range(0, count).Select(_ => _cluster.AddAsync(_cluster.Options())));
        await Task.WhenAll(nodes.Select(_cluster.KillAsync));
        return [.. nodes.Select(LocalCluster.Address)];
    }

    private Task<GossipNode> SeedAsync(string address, string[] seeds) => _cluster.AddAsync(_cluster.Options(options =>
    {
        options.BindAddress = address;
        foreach (var seed in seeds)
        {
            options.Seeds.Add(seed);
        }

        options.Table = new TableOptions { OperationTimeout = Patience };
    }));

    private Task<GossipNode> ReaderAsync(bool isDurable) => _cluster.AddAsync(options =>
    {
        options.NodeId = Id(Founders);
        options.Table = new TableOptions { Founding = TableFounding.Never, DataDirectory = DirectoryOf(Founders, isDurable), OperationTimeout = Patience };
    });

    private Task<GossipNode> FounderAsync(int index, bool isDurable = false) => _cluster.AddAsync(options =>
    {
        options.NodeId = Id(index);
        foreach (var other in _cluster.Nodes)
        {
            options.Seeds.Add(LocalCluster.Address(other));
        }

        options.Table = new TableOptions
        {
            Founding = TableFounding.Seeds,
            InitialNodes = Founders,
            DataDirectory = DirectoryOf(index, isDurable),
            OperationTimeout = Patience,
        };
    });

    private string? DirectoryOf(int index, bool isDurable) => isDurable ? Path.Combine(_directory, Id(index)) : null;

    private string Id(int index) => NodeId.Derive(_cluster.Name, index.ToString(CultureInfo.InvariantCulture)).ToString();

    /// <summary>Adds a row, and returns the version with it.</summary>
    private static async Task<int> WriteAsync(GossipNode node, string key)
    {
        var before = await node.Table.ReadAllAsync(Token);
        Assert.True(await node.Table.InsertRowAsync(key, new byte[1], before.Version, cancellationToken: Token));
        return before.Version.Number + 1;
    }

    private static async Task<string[]> KeysAsync(GossipNode node) =>
        [.. (await node.Table.ReadAllAsync(Token)).Rows.Select(row => row.Key).Order(StringComparer.Ordinal)];

    private static Task<HistoryId> HistoryIdAsync(GossipNode node) =>
        node.TableOrNull!.Agreement.Pump.InvokeAsync(static (engine, _) => engine.HistoryId, Token);

    private static Task<string?> SupersessionAsync(GossipNode node) =>
        node.TableOrNull!.Agreement.Pump.InvokeAsync(static (engine, _) => engine.Diagnosis.DescribeSupersedingRegister(), Token);
}
