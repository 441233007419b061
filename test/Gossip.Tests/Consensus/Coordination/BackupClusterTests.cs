using Gossip.Tests.Transport;
using Xunit;
using static Gossip.Tests.Coordination.BackupFormatTests;

namespace Gossip.Tests.Coordination;

/// <summary>Backups of real nodes: an export while others write, an import of large values, and a cold copy of all data directories.</summary>
[Virtual]
public sealed class BackupClusterTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>A transaction changes the first and the last key before each write to the file, so any two pages are read at different versions.</summary>
    [Fact]
    public async Task Export_under_concurrent_transactions_is_one_snapshot()
    {
        await using var nodes = await CoordinationNodes.StartAsync();
        var client = await nodes.StartClientAsync();
        for (var i = 0; i < 16; i++)
        {
            await nodes[0].Store.SetAsync($"m/{i}", new byte[60_000], Token);
        }

        await MoveAsync();
        using var file = new WatchedStream { BeforeEach = _ => MoveAsync() };

        var backup = await client.Store.ExportAsync(file, cancellationToken: Token);

        var restored = new MemoryUser(new MemoryCoordination()).Store;
        await restored.ImportAsync(new MemoryStream(file.ToArray()), cancellationToken: Token);
        Assert.Equal((18, 1, -1), (backup.Count, await restored.GetAsync<int>("a", Token), await restored.GetAsync<int>("z", Token)));
        Assert.True(await client.Store.GetAsync<int>("a", Token) > 4);

        Task MoveAsync() => nodes[1].Store.CommitAsync(static changes => changes.Increment("a", 1).Increment("z", -1), Token);
    }

    /// <summary>The version of the backup is a century ahead of the clocks.</summary>
    [Fact]
    public async Task Large_backup_is_restored()
    {
        await using var nodes = await CoordinationNodes.StartAsync();
        await nodes.FormedAsync();
        var file = File(Header(version: 1L << 52), Block(Entry("a")), Block(Entry("b", GossipStore.MaxValueSize)), Block(Entry("c", GossipStore.MaxValueSize)));

        var backup = await nodes[0].Store.ImportAsync(new MemoryStream(file), cancellationToken: Token);

        await using var held = await nodes[1].Locks.AcquireAsync("job", Token);
        Assert.True(held.Token > backup.Version);
        Assert.Equal(
            [1, GossipStore.MaxValueSize, GossipStore.MaxValueSize],
            (await nodes[2].Store.ListAsync(cancellationToken: Token)).Select(static entry => entry.Value.Size));
    }

    [Fact]
    public async Task Cold_copy_of_all_directories_restores_the_cluster_and_an_import_raises_its_tokens()
    {
        await using var nodes = await CoordinationNodes.StartAsync(isDurable: true);
        await nodes[0].Store.SetAsync("color", "copied", Token);
        await RestartAsync(static (live, copy) => CopyDirectory(live, copy));
        await nodes[0].Store.SetAsync("color", "later", Token);
        var later = await TokenAsync();
        await TokenAsync();

        await RestartAsync(static (live, copy) =>
        {
            Directory.Delete(live, recursive: true);
            Directory.Move(copy, live);
        });

        foreach (var node in nodes.Nodes)
        {
            Assert.Equal("copied", await node.Store.GetAsync<string>("color", Token));
            await Awaiting.UntilAsync(async () => await node.GetTableStatusAsync(Token) is { Coordination: { } store } table
                && table.Voters.Concat(store.Voters).Count(static voter => voter.State == TableVoterState.Serving) == 2 * CoordinationNodes.Voters);
        }

        // The copy takes the version back. The remedy of the docs: export nothing, and import that.
        using var empty = new MemoryStream();
        Assert.True((await nodes[0].Store.ExportAsync(empty, "none/", Token)).Version < later);
        await nodes[0].Store.ImportAsync(new MemoryStream(empty.ToArray()), cancellationToken: Token);
        Assert.True((await nodes[0].Store.SetAsync("color", "restored", Token))!.Version > later + 1000);

        async Task<long> TokenAsync()
        {
            await using var held = await nodes[0].Locks.AcquireAsync("job", Token);
            return held.Token;
        }

        async Task RestartAsync(Action<string, string> whileStopped)
        {
            await Task.WhenAll(nodes.Nodes.Select(nodes.KillAsync));
            for (var i = 0; i < CoordinationNodes.Voters; i++)
            {
                whileStopped(nodes.DirectoryOf(i), nodes.DirectoryOf($"copy-{i}"));
            }

            await nodes.StartVotersAsync(isDurable: true);
        }
    }

    private static void CopyDirectory(string from, string to)
    {
        foreach (var file in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            var target = Path.Combine(to, Path.GetRelativePath(from, file));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            System.IO.File.Copy(file, target);
        }
    }
}
