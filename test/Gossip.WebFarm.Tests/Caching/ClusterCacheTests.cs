using System.Buffers;
using System.Collections.Concurrent;
using Gossip.Caching;
using Gossip.Tests;
using Microsoft.Extensions.Caching.Distributed;
using Xunit;

namespace Gossip.WebFarm.Tests.Caching;

[Virtual]
public sealed class ClusterCacheTests
{
    private const int Keys = 200;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, LongAttribute.IsWanted ? 8 : 2)];

    [Theory]
    [InlineData("a")]
    [InlineData("abcd")]
    public async Task Write_overwrite_and_removal_are_seen_by_all_nodes_at_once(string names)
    {
        await using var script = await CacheScript.StartAsync(names);
        foreach (var writer in script.Nodes.Keys)
        {
            await script.SetAsync(writer, "key", "old");
            await script.SetAsync(writer, "key", writer);
            await AssertAllReadAsync(script, "key", writer);
            await script.Cluster.RunAsync(script[writer].RemoveAsync("key", Token), Token);
            await AssertAllReadAsync(script, "key", null);
        }
    }

    [Fact]
    public async Task Slow_page_of_a_partition_is_requested_once()
    {
        await using var script = await CacheScript.StartAsync("a", new() { Timeout = TimeSpan.FromSeconds(1) });
        await script.FillAsync("a", 10);
        var arrivesAt = script.Cluster.Time.GetUtcNow() + TimeSpan.FromSeconds(8);
        List<string> requests = [];
        using var slow = script.Cluster["a"].Messages.Use(async (message, next, token) =>
        {
            if (message.Type == CacheWire.BulkType && arrivesAt - script.Cluster.Time.GetUtcNow() is { Ticks: > 0 } delay)
            {
                requests.Add(Convert.ToHexString(message.Payload.Encoded.Span));
                await Task.Delay(delay, script.Cluster.Time, token);
            }

            return await next(message, token);
        });

        await script.AddAsync("b");
        await script.SettledAsync();

        Assert.NotEmpty(requests);
        Assert.Distinct(requests);
    }

    [Fact]
    public async Task Values_and_keys_stay_the_same_bytes_up_to_their_limits()
    {
        await using var script = await CacheScript.StartAsync("abc");
        var large = new byte[GossipCacheOptions.MaxValueBytes];
        new Random(1).NextBytes(large);
        (string Key, byte[] Value)[] entries = [("", []), ("\ud800", [1]), ("\ud801", [2]), ("large", large)];
        foreach (var (key, value) in entries)
        {
            await script.Cluster.RunAsync(script["a"].SetAsync(key, value, new(), Token), Token);
        }

        foreach (var (node, (key, value)) in script.Nodes.Keys.SelectMany(node => entries.Select(entry => (node, entry))))
        {
            var read = new ArrayBufferWriter<byte>();
            Assert.True(await script.Cluster.RunAsync(script[node].TryGetAsync(key, read, Token).AsTask(), Token));
            Assert.True(read.WrittenSpan.SequenceEqual(value));
        }

        await Assert.ThrowsAsync<ArgumentException>(() => script["a"].SetAsync("large", new byte[large.Length + 1], new(), Token));
        Assert.Equal(large.Length, (await script.Cluster.RunAsync(script["b"].GetAsync("large", Token), Token))?.Length);
    }

    [Fact]
    public async Task Later_write_wins_although_the_earlier_writer_has_a_clock_that_is_ahead()
    {
        await using var script = await CacheScript.StartAsync("ab");
        await script.AddAsync("c", clockError: TimeSpan.FromHours(1));
        await script.SetAsync("c", "key", "earlier");
        await script.SetAsync("a", "key", "later");
        await AssertAllReadAsync(script, "key", "later");
    }

    [Fact]
    [Real]
    public async Task Concurrent_writes_leave_all_copies_equal()
    {
        await using var script = await CacheScript.StartAsync("abc");
        var writes = Enumerable.Range(0, 50)
            .SelectMany(key => script.Nodes.Keys.Select(node => Task.Run(() => script[node].SetStringAsync($"{key}", node, Token))));
        await script.Cluster.RunAsync(Task.WhenAll(writes), Token);
        for (var key = 0; key < 50; key++)
        {
            await AssertAllReadAsync(script, $"{key}", await script.GetAsync("a", $"{key}") ?? "missing");
        }
    }

    [Fact]
    public async Task Concurrent_writes_share_requests_and_each_learns_its_own_outcome()
    {
        await using var script = await CacheScript.StartAsync("ab");
        await script.AddAsync("c", clockError: TimeSpan.FromHours(1));
        await script.SettledAsync();

        // Node a must not hear of the higher stamps, or it would write above them at once.
        var keys = Enumerable.Range(0, Keys).Select(static key => $"{key}").ToList();
        var link = script.Nodes["a"].Manager.Link!;
        foreach (var key in keys.Where(key => (link.PartitionOf(CacheKeyPrefixes.Key(CacheKeyPrefixes.Distributed, key)).Writers & link.OwnBit) == 0))
        {
            await script.SetAsync("c", key, "earlier");
        }

        var (requests, allBegun) = (0, new TaskCompletionSource());
        using var counting = script.Cluster["a"].Messages.UseOutbound(async (message, next, token) =>
        {
            Interlocked.Add(ref requests, IsOfCall(message) ? 1 : 0);
            await allBegun.Task;
            return await next(message, token);
        });
        var writes = Task.WhenAll(keys.Select(key => script["a"].SetStringAsync(key, key, Token)));
        Assert.InRange(requests, 2, 4);
        allBegun.SetResult();
        await script.Cluster.RunAsync(writes, Token);
        Assert.Equal(Keys, await script.CountAsync("b", Keys));
    }

    [Fact]
    public async Task Entries_survive_one_crash_after_the_other()
    {
        await using var script = await CacheScript.StartAsync("abc");
        await script.FillAsync("a", Keys);
        Assert.Equal(2 * Keys, script.Nodes.Values.Sum(static node => node.Entries.Keys().Length));

        await script.KillAsync("a");
        Assert.Equal(Keys, await script.CountAsync("b", Keys)); // before the crash is noticed
        await script.SettledAsync();
        await script.KillAsync("b");
        Assert.Equal(Keys, await script.CountAsync("c", Keys));
    }

    [Fact]
    public async Task Single_copies_survive_the_replacement_of_all_nodes()
    {
        await using var script = await CacheScript.StartAsync("ab", new() { Copies = 1 });
        await script.FillAsync("a", Keys);
        foreach (var (old, next) in new[] { ("a", "c"), ("b", "d") })
        {
            await script.AddAsync(next);
            Assert.Equal(Keys, await script.CountAsync(next, Keys));
            await script.StopAsync(old);
            Assert.Equal(Keys, await script.CountAsync(next, Keys));
        }

        await script.SettledAsync();
        Assert.Equal(Keys, script.Nodes.Values.Sum(static node => node.Entries.Keys().Length));
    }

    [Fact]
    public async Task Members_without_a_cache_own_nothing()
    {
        await using var script = await CacheScript.StartAsync("ab");
        await script.Cluster.AddAsync("plain", cancellationToken: Token);
        await script.FillAsync("a", Keys);
        await script.SettledAsync();
        Assert.All(script.Nodes.Values, static node => Assert.Equal(Keys, node.Entries.Keys().Length));
    }

    [Fact]
    public async Task After_an_even_split_no_value_is_back_that_either_side_replaced()
    {
        await using var script = await CacheScript.StartAsync("ac", new() { AllowStaleValues = true });
        await script.FillAsync("a", Keys);
        script.Cluster.Cut("c");
        await script.SettledAsync("a");
        await script.SettledAsync("c");
        await script.FillAsync("a", Keys); // the side with more writes stays
        await script.SetAsync("a", "0", "new");
        await script.Cluster.RunAsync(script["c"].RemoveAsync("1", Token), Token);

        script.Cluster.Heal();
        await script.SettledAsync();
        await AssertAllReadAsync(script, "0", "new");
        await AssertAllReadAsync(script, "1", null);
        Assert.Equal(Keys - 2, await script.CountAsync("c", Keys));
    }

    [Fact]
    public async Task Node_that_was_cut_off_while_all_others_were_replaced_drops_its_entries()
    {
        await using var script = await CacheScript.StartAsync("ac");
        await script.SetAsync("a", "key", "old");
        script.Cluster.Cut("c");
        await script.SettledAsync("a");
        await script.Cluster.RunAsync(script["a"].RemoveAsync("key", Token), Token);
        await script.AddBehindCutAsync("b", "c");
        await script.SettledAsync("a", "b");
        await script.KillAsync("a");

        script.Cluster.Heal();
        await script.SettledAsync();
        await AssertAllReadAsync(script, "key", null);
    }

    [Fact]
    [Real] // after the cut, the two members move partitions back and forth until the next heartbeat, which needs a network that takes time
    public async Task Node_that_was_cut_off_drops_its_entries_if_a_node_that_knew_of_writes_has_gone()
    {
        await using var script = await CacheScript.StartAsync("abc", new() { Copies = 1 });
        await script.FillAsync("a", Keys);
        script.Cluster.Cut("c");
        await script.SettledAsync("a", "b");
        await script.Cluster.RunAsync(Task.WhenAll(Enumerable.Range(0, Keys).Select(key => script["a"].RemoveAsync($"{key}", Token))), Token);
        await script.StopAsync("a");

        script.Cluster.Heal();
        await script.SettledAsync();
        Assert.Equal(0, await script.CountAsync("c", Keys));
    }

    [Fact]
    public async Task Node_that_has_left_serves_nothing()
    {
        await using var script = await CacheScript.StartAsync("ab");
        await script.SetAsync("a", "key", "old");
        await script.Cluster.RunAsync(script.Cluster["b"].LeaveAsync(Token), Token);
        await script.Cluster.UntilAsync(() => script.Nodes["b"].Manager.HasEnded, cancellationToken: Token);
        Assert.Contains("has left", (await Assert.ThrowsAsync<GossipCacheException>(() => script.GetAsync("b", "key"))).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Writes_that_cannot_reach_an_owner_fail_within_their_timeout()
    {
        var timeout = TimeSpan.FromSeconds(10);
        await using var script = await CacheScript.StartAsync("ab", new() { Timeout = timeout });
        var (waits, halfOver) = (new ConcurrentQueue<TimeSpan>(), new TaskCompletionSource());
        using var failing = script.Cluster["a"].Messages.UseOutbound(async (message, next, token) =>
        {
            if (!IsOfCall(message))
            {
                return await next(message, token);
            }

            waits.Enqueue(message.Timeout);
            await halfOver.Task;
            throw new IOException("The link is down.");
        });
        Task[] writes = [script["a"].SetStringAsync("first", "value", Token), script["a"].SetStringAsync("behind it", "value", Token)];
        await script.Cluster.AdvanceAsync(timeout / 2, Token);
        halfOver.SetResult();

        foreach (var write in writes)
        {
            var error = await Assert.ThrowsAsync<GossipCacheException>(() => script.Cluster.RunAsync(write, Token));
            Assert.Contains("could not reach its nodes", error.Message, StringComparison.Ordinal);
        }

        Assert.InRange(waits.ElementAt(1), TimeSpan.Zero, timeout / 2);
    }

    [Fact]
    [Real]
    public async Task Writer_that_blocks_does_not_hold_up_those_that_shared_its_request()
    {
        await using var script = await CacheScript.StartAsync("ab");
        var allBegun = new TaskCompletionSource();
        using var holding = script.Cluster["a"].Messages.UseOutbound(async (message, next, token) =>
        {
            await allBegun.Task;
            return await next(message, token);
        });
        using var both = new Barrier(2);
        Task[] writes = [script["a"].SetStringAsync("first", "value", Token), WriteAndMeetAsync("second"), WriteAndMeetAsync("third")];
        allBegun.SetResult();
        await Task.WhenAll(writes);

        async Task WriteAndMeetAsync(string key)
        {
            await script["a"].SetStringAsync(key, "value", Token).ConfigureAwait(false);
            Assert.True(both.SignalAndWait(TimeSpan.FromSeconds(30), Token));
        }
    }

    [Fact]
    public async Task Reads_renew_a_sliding_entry_in_all_copies_until_its_absolute_end()
    {
        await using var script = await CacheScript.StartAsync("ab");
        var sliding = new DistributedCacheEntryOptions
        {
            SlidingExpiration = TimeSpan.FromMinutes(5),
            AbsoluteExpirationRelativeToNow = TimeSpan.FromMinutes(14),
        };
        await script.SetAsync("a", "used", "value", sliding);
        await script.SetAsync("a", "unused", "value", sliding);
        for (var i = 0; i < 3; i++)
        {
            await script.Cluster.AdvanceAsync(TimeSpan.FromMinutes(3), Token);
            Assert.Equal("value", await script.GetAsync("a", "used"));
        }

        await script.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1), Token);
        await script.KillAsync("a");
        Assert.Equal("value", await script.GetAsync("b", "used"));
        Assert.Null(await script.GetAsync("b", "unused"));
        await script.Cluster.AdvanceAsync(TimeSpan.FromMinutes(3), Token);
        Assert.Equal("value", await script.GetAsync("b", "used"));
        await script.Cluster.AdvanceAsync(TimeSpan.FromMinutes(3.5), Token);
        Assert.Null(await script.GetAsync("b", "used"));
        Assert.Equal(0, script.Nodes["b"].Entries.Budget.Bytes);
    }

    /// <summary>Each key has one writer, which counts up. A read that begins after a write has returned must not get a lower number.</summary>
    [Theory]
    [MemberData(nameof(Seeds))]
    [Real]
    public async Task No_read_is_stale_or_lost_while_nodes_come_go_and_crash(int seed)
    {
        await using var script = await CacheScript.StartAsync("abc", new() { Timeout = TimeSpan.FromMinutes(10) });
        var (random, written, isDone) = (new Random(seed), new int[16], false);
        var (writer, reader, hybrid) = (script["a"], script["b"], (Writer: script.Hybrid("a"), Reader: script.Hybrid("b")));
        var load = Task.WhenAll(Enumerable.Range(0, written.Length).Select(key => Task.Run(
            async () =>
            {
                while (!Volatile.Read(ref isDone))
                {
                    var next = ++written[key];
                    await writer.SetStringAsync($"{key}", $"{next}", Token);
                    await hybrid.Writer.RemoveByTagAsync($"{key}", Token);
                    await Task.Delay(TimeSpan.FromMilliseconds(key * 10), script.Cluster.Time, Token);
                    Assert.Equal($"{next}", await reader.GetStringAsync($"{key}", Token));
                    Assert.Equal(
                        next,
                        await hybrid.Reader.GetOrCreateAsync($"{key}", _ => ValueTask.FromResult(next), tags: [$"{key}"], cancellationToken: Token));
                    await Task.Delay(TimeSpan.FromMilliseconds(100), script.Cluster.Time, Token);
                }
            },
            Token)));

        for (var step = 0; step < 8; step++)
        {
            var others = script.Nodes.Keys.Except(["a", "b"]).ToArray();
            await (others.Length == 0 || random.Next(2) == 0 ? script.AddAsync($"n{step}", TimeSpan.FromMinutes(random.Next(-5, 5)))
                : random.Next(2) == 0 ? script.StopAsync(others[random.Next(others.Length)])
                : script.KillAsync(others[random.Next(others.Length)]));
            await script.SettledAsync();
        }

        Volatile.Write(ref isDone, true);
        await script.Cluster.RunAsync(load, Token);
        Assert.All(written, static count => Assert.True(count > 0));
    }

    [Fact]
    public async Task Mutated_requests_are_refused_with_a_typed_error()
    {
        await using var script = await CacheScript.StartAsync("a");
        var node = script.Nodes["a"];
        var server = new CacheServer(node.Entries, node.Manager, script.Cluster.Time);
        var (table, item, random, refused) = (node.Manager.Link!.Table.Id, new CacheItem("key", new byte[9]) { Tags = ["tag"], Stamp = 5 }, new Random(1), 0);
        var requests = Array.ConvertAll(Enum.GetValues<Operation>(), operation => CacheWire.Encode(new CacheRequest(operation, table, [item], 1, 1)).Encoded);
        for (var i = 0; i < 8000; i++)
        {
            var bytes = requests[i % requests.Length].ToArray();
            bytes[random.Next(bytes.Length)] = (byte)random.Next(256);
            var error = Record.Exception(() => server.Answer(bytes.AsSpan(0, random.Next(8) == 0 ? random.Next(bytes.Length) : bytes.Length), isQuick: true));
            refused += error is null ? 0 : Assert.IsType<InvalidDataException>(error) is not null ? 1 : 0;
        }

        Assert.InRange(refused, 1, 7999);
    }

    /// <summary>Tells reads and writes from a node's status.</summary>
    private static bool IsOfCall(OutboundMessage message) => message.Type == CacheWire.QuickType;

    private static async Task AssertAllReadAsync(CacheScript script, string key, string? value)
    {
        foreach (var node in script.Nodes.Keys)
        {
            Assert.Equal(value, await script.GetAsync(node, key));
        }
    }
}
