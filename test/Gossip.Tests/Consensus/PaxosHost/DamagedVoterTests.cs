using System.Collections.Concurrent;
using Gossip.Paxos;
using Gossip.Testing;
using Gossip.Tests.Security;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Xunit;

namespace Gossip.Tests.Node.Registers;

/// <summary>Voters whose data directories are damaged, replaced or slow to open.</summary>
[Virtual]
public sealed class DamagedVoterTests : IAsyncLifetime
{
    private const string Store = "coordination";

    private readonly string _root = Directory.CreateTempSubdirectory("gossip-damage-").FullName;
    private readonly ConcurrentQueue<string> _log = new();
    private GossipTestCluster _cluster = null!;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _cluster = await MemoryNodes.StartAsync(
            ["a", "b", "c"], options => options.Table!.DataDirectory = PathOf(options.NodeId!), new LogLines(_log.Enqueue), Token);
        await CountToAsync(5);
        await _cluster.PassAsync(3);
    }

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        Directory.Delete(_root, recursive: true);
    }

    [Theory]
    [InlineData(0x00)]
    [InlineData(0xa5)]
    public async Task Voter_with_a_spoiled_end_of_its_log_does_not_vote_until_it_is_repaired(byte filler)
    {
        await KillAsync("c");
        await CountToAsync(50);
        await KillAsync("a", "b");
        Change(LogOf("a", Store), (bytes, end) => bytes.AsSpan(end - 4096, 4096).Fill(filler));

        await StartAsync("a", "c");
        await _cluster.PassAsync(80);

        await Assert.ThrowsAsync<CoordinationUnavailableException>(() => _cluster.RunAsync(_cluster["c"].Store.GetAsync("counter", Token), Token));
        await _cluster.UntilHealthAsync("a", HealthStatus.Unhealthy, "was damaged");
        AssertLogged("has lost acknowledged writes");
        await StartAsync("b");
        await _cluster.UntilHealthyAsync();
        await KillAsync("b");
        Assert.Equal(51, await _cluster.CountAsync("a"));
    }

    [Fact]
    public async Task Torn_writes_on_all_nodes_are_logged_and_need_no_repair()
    {
        var before = (await _cluster.StatusAsync("a")).Coordination!;
        await KillAsync("a", "b", "c");
        foreach (var name in new[] { "a", "b", "c" })
        {
            Change(LogOf(name, Store), static (bytes, end) => bytes.AsSpan(end + 20, 40).Fill(7));
        }

        await StartAsync("a", "b", "c");
        await _cluster.UntilHealthyAsync();

        Assert.Equal(6, await _cluster.CountAsync("a"));
        var after = (await _cluster.StatusAsync("a")).Coordination!;
        Assert.Equal((before.Incarnation, before.Epoch), (after.Incarnation, after.Epoch));
        Assert.Equal(3, _log.Count(static line => line.Contains("ended in an incomplete write", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(Store, "log-1")]
    [InlineData(Store, "checkpoint")]
    [InlineData(Store, "checkpoint-1")]
    [InlineData(Store, "identity")]
    [InlineData("", "log-0")]
    [InlineData("", "checkpoint")]
    public async Task Voter_with_a_flipped_bit_sets_its_copy_aside_and_gets_a_new_one(string folder, string file)
    {
        await KillAsync("a");
        Change(PathOf("a", folder, file), static (bytes, end) => bytes[end / 2] ^= 1);
        var log = await File.ReadAllBytesAsync(LogOf("a", folder), Token);

        await StartAsync("a");
        await _cluster.UntilHealthyAsync();
        await KillAsync("b");

        Assert.Equal(6, await _cluster.CountAsync("a"));
        await _cluster.RunAsync(_cluster["a"].Table.ReadAllAsync(Token), Token);
        var kept = await File.ReadAllBytesAsync(LogOf("a", Assert.Single(Directory.GetDirectories(PathOf("a", folder), "damaged-*"))), Token);
        Assert.Equal(log.AsSpan().TrimEnd((byte)0), kept.AsSpan().TrimEnd((byte)0));
        AssertLogged($"is damaged: the file '{file}'");
    }

    [Fact]
    public async Task Damage_on_all_voters_waits_for_a_recovery_which_keeps_the_intact_part()
    {
        await CountToAsync(50);
        await KillAsync("a", "b", "c");
        foreach (var name in new[] { "a", "b", "c" })
        {
            Change(LogOf(name, Store), static (bytes, end) => bytes.AsSpan(end - 1024).Clear());
        }

        await StartAsync("a", "b", "c");
        await _cluster.PassAsync(30);
        await _cluster.UntilHealthAsync("a", HealthStatus.Unhealthy, "`gossip table recover`");

        await _cluster.RunAsync(_cluster["a"].RecoverAsync(Token), Token);
        Assert.InRange(await _cluster.CountAsync("a"), 6, 50);
    }

    [Fact]
    public async Task No_succession_starts_by_itself_beside_the_only_copy_if_that_is_damaged()
    {
        // A slow disk may not have written c's log yet, and a bit in an empty log is no damage. These writes need c.
        await KillAsync("b");
        await CountToAsync(20);
        await KillAsync("a", "c");
        Array.ForEach(["a", "b"], name => Directory.Delete(PathOf(name), recursive: true));
        Change(LogOf("c", Store), static (bytes, end) => bytes[end / 2] ^= 1);

        await StartAsync("c", "a", "b");
        await _cluster.PassAsync(40);

        AssertLogged("is damaged");
        await _cluster.UntilHealthAsync("a", HealthStatus.Unhealthy, "`gossip table recover`");
        await _cluster.UntilHealthAsync("c", HealthStatus.Unhealthy, "was damaged");
    }

    [Fact]
    public async Task No_succession_starts_by_itself_beside_the_damaged_copy_of_a_later_voter()
    {
        await KillAsync("a", "b", "c");
        Array.ForEach(["a", "b", "c"], name => Directory.Delete(PathOf(name), recursive: true));
        await StartAsync("a", "b");
        await _cluster.PassAsync(20);
        await CountToAsync(5);
        await StartAsync("c");
        await _cluster.PassAsync(20);
        await _cluster.UntilHealthyAsync();
        await KillAsync("b");
        await CountToAsync(20);
        await KillAsync("a", "c");
        Array.ForEach(["a", "b"], name => Directory.Delete(PathOf(name), recursive: true));
        Change(LogOf("c", Store), static (bytes, end) => bytes[end / 2] ^= 1);

        await StartAsync("c", "a", "b");
        await _cluster.PassAsync(40);

        AssertLogged("is damaged");
        await _cluster.UntilHealthAsync("a", HealthStatus.Unhealthy, "`gossip table recover`");
        await _cluster.UntilHealthAsync("c", HealthStatus.Unhealthy, "was damaged");
    }

    [Fact]
    public async Task Damaged_voter_that_starts_first_lets_the_platform_start_the_next()
    {
        await KillAsync("a", "b", "c");
        Change(LogOf("a", Store), static (bytes, end) => bytes[end - 1] ^= 1);

        await _cluster.AddAsync("a", static options => Array.ForEach([2, 1], options.Seeds.RemoveAt), Token); // a Service lists only the started pods

        await _cluster.UntilHealthAsync("a", HealthStatus.Degraded, "waiting for nodes");
    }

    [Fact]
    public async Task Voter_is_neither_ready_nor_serving_until_its_store_is_open()
    {
        await _cluster.StopAsync("a");
        using (DirectoryLock.Acquire(PathOf("a", Store)))
        {
            await StartAsync("a");
            Assert.Equal(HealthStatus.Unhealthy, (await _cluster.HealthAsync("a")).Status);
            await _cluster.UntilHealthAsync("a", HealthStatus.Unhealthy, "cannot open the store");
            await _cluster.UntilHealthAsync("b", HealthStatus.Degraded, "has not opened its storage yet");
        }

        await _cluster.UntilHealthyAsync();
    }

    [Fact]
    [Real]
    public async Task Killed_voter_frees_its_directory_although_the_disk_is_slower_than_the_virtual_clock()
    {
        var (disk, isSlow, isWriting) = (new TaskCompletionSource(), false, false);
        await KillAsync("c");
        await _cluster.AddAsync("c", options => options.Machine = new(_cluster.Time, RandomSeed: 1, DelayAsync), Token);
        await _cluster.UntilHealthyAsync();
        isSlow = true;
        while (!Volatile.Read(ref isWriting))
        {
            await _cluster.CountAsync("a");
        }

        using var timer = new Timer(_ => disk.SetResult(), null, TimeSpan.FromSeconds(0.5), Timeout.InfiniteTimeSpan);
        await KillAsync("c");

        Assert.Null(Record.Exception(() => DirectoryLock.Acquire(PathOf("c", Store)).Dispose()));

        Task DelayAsync(string directory, bool isOpening)
        {
            if (!isSlow || directory != PathOf("c", Store))
            {
                return Task.CompletedTask;
            }

            isWriting = true;
            return disk.Task;
        }
    }

    [Fact]
    public async Task Rolling_restart_paced_by_readiness_keeps_all_voters()
    {
        var before = await _cluster.StatusAsync("a");
        foreach (var name in new[] { "a", "b", "c" })
        {
            await _cluster.StopAsync(name);
            using var slowness = DirectoryLock.Acquire(PathOf(name, Store));
            using var timer = _cluster.Time.CreateTimer(_ => slowness.Dispose(), null, TimeSpan.FromSeconds(12), Timeout.InfiniteTimeSpan);
            await StartAsync(name);
            await _cluster.UntilHealthAsync(name, HealthStatus.Healthy);
        }

        var after = await _cluster.StatusAsync("a");
        Assert.Equal((before.Epoch, before.Coordination!.Epoch), (after.Epoch, after.Coordination!.Epoch));
    }

    [Fact]
    public async Task Recovery_waits_for_the_member_that_is_opening_its_store()
    {
        await KillAsync("a", "b", "c");
        Array.ForEach(["a", "b"], name => Directory.Delete(PathOf(name), recursive: true));
        using (DirectoryLock.Acquire(PathOf("c", Store)))
        {
            await StartAsync("c", "a", "b");
            await _cluster.PassAsync(20);
            foreach (var name in new[] { "a", "b" })
            {
                await Assert.ThrowsAsync<CoordinationUnavailableException>(() => _cluster.RunAsync(_cluster[name].Store.GetAsync("counter", Token), Token));
            }

            var refusal = await Assert.ThrowsAsync<TableRecoveryException>(() => _cluster.RunAsync(_cluster["a"].RecoverAsync(Token), Token));
            Assert.Contains("is still opening the store", refusal.Message, StringComparison.Ordinal);
        }

        await _cluster.PassAsync(20);
        await _cluster.RunAsync(_cluster["a"].RecoverAsync(Token), Token);
        await _cluster.UntilHealthyAsync();
        Assert.Equal(6, await _cluster.CountAsync("a"));
    }

    [Fact]
    public async Task Node_that_follows_a_successor_saves_its_newer_copy_as_a_backup()
    {
        await KillAsync("c");
        await CountToAsync(9);
        await KillAsync("a", "b");
        await StartAsync("c");
        await _cluster.RunAsync(_cluster["c"].RecoverAsync(Token), Token);
        Assert.Equal(6, await _cluster.CountAsync("c"));

        await StartAsync("a");
        await _cluster.UntilHealthyAsync();
        await _cluster.UntilAsync(() => Directory.GetFiles(PathOf("a", Store), "*.backup").Length > 0, cancellationToken: Token);
        await _cluster.UntilAsync(() => Directory.GetFiles(PathOf("a"), "superseded-*.json").Length > 0, cancellationToken: Token);

        using var backup = new MemoryStream(await File.ReadAllBytesAsync(Directory.GetFiles(PathOf("a", Store), "*.backup")[0], Token));
        await _cluster.RunAsync(_cluster["c"].Store.ImportAsync(backup, new ImportOptions { Overwrite = true }, Token), Token);
        Assert.Equal(10, await _cluster.CountAsync("c"));
    }

    /// <summary>Changes a file. The action gets its bytes, and their number without the zeros at the end.</summary>
    private static void Change(string file, Action<byte[], int> change)
    {
        var bytes = File.ReadAllBytes(file);
        change(bytes, bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1);
        File.WriteAllBytes(file, bytes);
    }

    private string PathOf(params string[] parts) => Path.Combine([_root, .. parts]);

    private string LogOf(string node, string folder) => Assert.Single(Directory.GetFiles(PathOf(node, folder), "log-*"));

    private void AssertLogged(string text) => Assert.Contains(_log, line => line.Contains(text, StringComparison.Ordinal));

    private async Task CountToAsync(int number)
    {
        while (await _cluster.CountAsync("a") < number)
        {
            // Each count is a write of its own.
        }
    }

    private async Task KillAsync(params string[] names)
    {
        foreach (var name in names)
        {
            await _cluster.KillAsync(name);
        }
    }

    private async Task StartAsync(params string[] names)
    {
        foreach (var name in names)
        {
            await _cluster.AddAsync(name, null, Token);
        }
    }
}
