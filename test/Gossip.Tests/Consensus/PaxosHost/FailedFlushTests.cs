using Gossip.Hosting;
using Gossip.Node;
using Gossip.Paxos;
using Gossip.Tables;
using Gossip.Tests.Coordination;
using Gossip.Tests.Paxos.Storage;
using Gossip.Tests.Security;
using Gossip.Tests.Transport;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace Gossip.Tests.Node.Registers;

/// <summary>Tests a node that cannot write to its disk.</summary>
[Real]
public sealed class FailedFlushTests
{
    private const string DirectoryVariable = "GOSSIP_TEST_DIRECTORY";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Node_whose_flushes_fail_acknowledges_nothing_and_reports_it()
    {
        FailingFsync.SkipIfMissing();
        var directory = Directory.CreateTempSubdirectory("gossip-flush-");
        try
        {
            var (exitCode, output) = await ChildTest.RunAsync(
                typeof(FailedFlushTests), nameof(In_a_child_flushes_fail), (DirectoryVariable, directory.FullName));
            Assert.True(exitCode == 0, output);

            await using var node = await GossipNode.StartAsync(Options(directory.FullName), cancellationToken: Token);
            Assert.NotNull((await node.Table.ReadAllAsync(Token)).Find("before"));
            Assert.NotNull(await node.Store.GetAsync("before", Token));
            await node.Store.SetAsync("repaired", "value", cancellationToken: Token);
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    [Theory]
    [InlineData(true, false, true)]
    [InlineData(true, true, false)]
    [InlineData(false, false, false)]
    public async Task File_system_that_cannot_flush_is_refused_beyond_loopback(bool isBeyondLoopback, bool acceptsLoss, bool isRefused)
    {
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAsync();
        var path = cluster.DirectoryOf(0);
        var options = new GossipOptions { BindAddress = isBeyondLoopback ? "192.0.2.1" : "127.0.0.1", Table = new() { AcceptLoss = acceptsLoss } };
        var settings = NodeSetup.CreateRegisterSettings(options, options.Table, directory: null, metrics: null!);
        Task<IAcceptorStorage>? opening = null;

        Assert.Null(FailingFsync.OnThread(FailingFsync.InvalidArgument, () =>
            opening = settings.OpenStorageAsync(node.Context, NodeTable.Role, path, Guid.NewGuid(), Guid.NewGuid(), TableFormat.Instance, Token)));
        var error = await Record.ExceptionAsync(async () => await (await opening!).DisposeAsync());

        Assert.Equal(isRefused, error is GossipOptionsException && error.Message.Contains("cannot flush", StringComparison.Ordinal));
        Assert.Equal(isRefused, error is not null);
    }

    /// <summary>A fourth node takes the seat, so the table's status shows no missing voter.</summary>
    [Fact]
    public async Task Replaced_voter_is_degraded_while_it_cannot_write()
    {
        await using var nodes = await CoordinationNodes.StartAsync(isDurable: true);
        var spare = new TableOptions { Founding = TableFounding.Never, DataDirectory = nodes.DirectoryOf(CoordinationNodes.Voters) };
        var writer = await nodes.AddAsync(options => options.Table = spare);
        var (failing, identity) = (nodes[2], Path.Combine(nodes.DirectoryOf(2), "identity"));
        await HealthAsync(health => health.Status == HealthStatus.Healthy);

        FileStream? held = null;
        await Awaiting.UntilAsync(() => Record.Exception(() => held = File.Open(identity, FileMode.Open, FileAccess.Read, FileShare.None)) is null);
        await using (held) // each write reads this file
        {
            Assert.True(await writer.Table.InsertRowAsync("row", new byte[1], (await writer.Table.ReadAllAsync(Token)).Version, cancellationToken: Token));
            await HealthAsync(health => health is { Status: HealthStatus.Degraded, Exception: TableStoreException });
        }

        await HealthAsync(health => health.Status == HealthStatus.Healthy);

        Task HealthAsync(Func<HealthCheckResult, bool> condition) =>
            Awaiting.UntilAsync(async () => condition(await new GossipHealthCheck(failing).CheckHealthAsync(new HealthCheckContext(), Token)));
    }

    internal static async Task In_a_child_flushes_fail()
    {
        using var log = new LogLines();
        var options = Options(Environment.GetEnvironmentVariable(DirectoryVariable)!);
        await using var node = await GossipNode.StartAsync(options, log, cancellationToken: Token);
        await node.Store.SetAsync("before", "value", cancellationToken: Token);
        Assert.True(await node.Table.InsertRowAsync("before", new byte[1], (await node.Table.ReadAllAsync(Token)).Version, cancellationToken: Token));
        var version = (await node.Table.ReadAllAsync(Token)).Version;

        FailingFsync.InProcess(FailingFsync.InputOutputError);
        Task[] writes =
        [
            node.Table.InsertRowAsync("after", new byte[1], version, cancellationToken: Token),
            node.Store.SetAsync("after", "value", cancellationToken: Token),
        ];

        await log.FirstAsync("does not vote on the table");
        await log.FirstAsync("does not vote on the store");
        var health = await new GossipHealthCheck(node).CheckHealthAsync(new HealthCheckContext(), Token);
        Assert.Equal(HealthStatus.Unhealthy, health.Status);
        Assert.Contains("A flush to the disk failed", health.Description, StringComparison.Ordinal);

        await node.StopAsync(new CancellationToken(canceled: true));
        foreach (var write in writes)
        {
            await Assert.ThrowsAnyAsync<GossipException>(() => write.InTime());
        }
    }

    private static GossipOptions Options(string directory) => new()
    {
        ClusterName = "flush",
        NodeId = "one",
        BindAddress = LocalCluster.AnyPort,
        Table = new TableOptions { DataDirectory = directory, OperationTimeout = TimeSpan.FromMinutes(1) },
    };
}
