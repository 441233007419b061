using System.Diagnostics;
using System.Globalization;
using Gossip;
using Gossip.Compatibility;
using Gossip.Tests.Transport;
using Gossip.Tests.Wire;
using Microsoft.AspNetCore.DataProtection;
using Xunit;
using static Gossip.Compatibility.StoredValues;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Opens data directories that silos of earlier versions wrote, and a backup (see test/Programs/Gossip.Compatibility).</summary>
[Real]
public sealed class ReleasedDirectoryTests : IDisposable
{
    /// <summary>The offset of the version in the file <c>identity</c>: after the frame's header and the field's key.</summary>
    private const int VersionOffset = 17;

    private readonly string _directory = Directory.CreateTempSubdirectory("gossip-released-").FullName;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Full_store_opens_whole_grows_past_its_limit_and_opens_again()
    {
        var stored = Unpack("09ecb2bd");
        Assert.Equal((1, 1), (VersionOf(""), VersionOf("coordination")));
        Assert.Equal(["reminder", "state", "lock", "entry"], stored.Select(static line => line.Split(' ')[0]).Distinct());
        var token =
            long.Parse(stored.Single(static line => line.StartsWith("lock held ", StringComparison.Ordinal)).Split(' ')[2], CultureInfo.InvariantCulture);
        stored = [.. stored.Where(OutlivesLease)];
        string[] grown;
        var begun = Stopwatch.GetTimestamp();
        await using (var silo = await StoredSilo.StartAsync(_directory))
        {
            Assert.Equal(stored, (await silo.DescribeAsync(silo.Node.Store.Unrestricted)).Where(OutlivesLease));
            await using (var next = await silo.Node.Locks.AcquireAsync("held", cancellationToken: Token))
            {
                // The stored lease of 10 s had to run out. A busy machine can only make that take longer.
                Assert.True(Stopwatch.GetElapsedTime(begun) > TimeSpan.FromSeconds(9) && next.Token > token);
                Assert.Null(await silo.Node.Store.Unrestricted.GetAsync("bound", Token));
            }

            await Awaiting.UntilAsync(async () => await silo.Node.Store.Unrestricted.GetAsync(StoredSilo.Expiring, Token) is null);
            Assert.Equal(8, await silo.Node.Store.Unrestricted.IncrementAsync("counter", 1, Token));

            await silo.GrowAsync();
            grown = await silo.DescribeAsync(silo.Node.Store.Unrestricted);
        }

        Assert.Equal((1, 2), (VersionOf(""), VersionOf("coordination")));
        Assert.StartsWith("entry counter ", Assert.Single(stored.Except(grown)), StringComparison.Ordinal);
        Assert.Equal(stored.Length + 120, grown.Length);
        await using var again = await StoredSilo.StartAsync(_directory);
        Assert.Equal(grown, await again.DescribeAsync(again.Node.Store.Unrestricted));
    }

    [Fact]
    public async Task Large_store_opens_with_the_entries_that_0_3_had_not_evicted()
    {
        var stored = Unpack("787626ae");
        Assert.Equal(2, VersionOf("coordination"));

        await using var silo = await StoredSilo.StartAsync(_directory);

        Assert.Equal(
            stored.Select(static line => line.TrimEnd()), (await silo.DescribeAsync(silo.Node.Store.Unrestricted)).Select(static line => line.TrimEnd()));
    }

    [Theory]
    [InlineData("e6051433")]
    [InlineData("b48185ed")]
    [InlineData("5d15f8a9")]
    [InlineData("89310ef3")]
    [InlineData("22ef1546")]
    [InlineData("8eea0a82")]
    [InlineData("ea7afca1")]
    [InlineData("0fecc956")]
    [InlineData("b52b802c")]
    [InlineData("6ca825e8")]
    [InlineData("b8fd9230")]
    public async Task Values_in_the_format_of_Orleans_and_the_keys_of_a_named_application_open_whole(string commit)
    {
        var cookie = Assert.Single(Unpack(commit)).Split(' ')[1];

        await using var silo = await StartAsync(_directory);

        var (store, priced) = (silo.Node.Store.Unrestricted, new PricedItem("tea") { Price = 3 });
        Assert.Equal(new Item("tea"), await store.GetAsync<Item>("plain", Token));
        Assert.Equal(priced, await store.GetAsync<Item>("derived", Token));
        Assert.Equal(priced, await store.GetAsync<PricedItem>("internal", Token));
        Assert.Equal([7, new Item("tea")], (await store.GetAsync<Audit>("objects", Token))!.Details.Values);
        Assert.Equal("signed in", Cookies(silo).Unprotect(cookie));
    }

    [Theory]
    [InlineData("b48185ed")]
    [InlineData("5d15f8a9")]
    [InlineData("89310ef3")]
    [InlineData("22ef1546")]
    [InlineData("8eea0a82")]
    [InlineData("ea7afca1")]
    [InlineData("0fecc956")]
    [InlineData("b52b802c")]
    public async Task Value_in_two_forms_opens_in_each_of_them(string commit)
    {
        Unpack(commit);

        await using var silo = await StartAsync(_directory);

        var ofOrleans = await silo.Node.Store.Unrestricted.GetAsync<Shelf>("both", Token);
        var ofMessagePack = await silo.Node.Store.Unrestricted.GetAsync<PlainShelf>("both", Token);
        Assert.Equal(3, ofOrleans!.Counts["TEA"]);
        Assert.Equal(3, ofMessagePack!.Counts["tea"]);
    }

    [Fact]
    public async Task Forms_that_share_a_text_open_in_both_layouts_of_0_6()
    {
        Unpack("5d15f8a9");

        await using var silo = await StartAsync(_directory);

        var item = await silo.Node.Store.Unrestricted.GetAsync("long", Token);
        Assert.Equal(PayloadKind.MessagePack, item!.Value.Bundle!.Stored!.Value.Kind);
        Assert.Equal(LongText, item.Read<Item>().Name);
        Assert.Equal(LongText, item.Read<PlainItem>().Name);

        var audit = await silo.Node.Store.Unrestricted.GetAsync("long-objects", Token);
        Assert.Equal(PayloadKind.Orleans, audit!.Value.Bundle!.Stored!.Value.Kind);
        Assert.Equal([7, LongText], audit.Read<Audit>().Details.Values);
        Assert.Equal([7L, LongText], audit.Read<PlainAudit>().Details.Values); // MessagePack keeps no width of a number
    }

    [Theory]
    [InlineData("6ca825e8")]
    [InlineData("b8fd9230")]
    public async Task Value_that_names_its_class_and_a_long_grain_key_open(string commit)
    {
        Unpack(commit);
        var cart = new GrainState<List<string>>([]);

        await using var silo = await StartAsync(_directory);

        var circle = Assert.IsType<Circle>(await silo.Node.Store.Unrestricted.GetAsync<Shape>("named", Token));
        Assert.Equal((2, Unzoned, DateTimeKind.Unspecified), (circle.Radius, circle.Drawn, circle.Drawn.Kind));
        Assert.Equal(3, (await silo.Node.Store.Unrestricted.GetAsync<Shelf>("both", Token))!.Counts["TEA"]);
        await silo.States.ReadStateAsync("cart", LongKey, cart, Token);
        Assert.Equal(["book"], cart.State);
    }

    [Theory]
    [InlineData("b52b802c")]
    [InlineData("6ca825e8")]
    [InlineData("b8fd9230")]
    public async Task Backup_restores_all_that_its_store_had(string commit)
    {
        var lines = ReadLines($"backup-{commit}.txt");
        using var backup = new MemoryStream(Convert.FromBase64String(lines[^1].Split(' ')[1]));
        await using var silo = await StoredSilo.StartAsync(_directory);

        await silo.Node.Store.ImportAsync(backup, Token);

        Assert.Equal(["reminder", "state", "entry"], lines[..^1].Select(static line => line.Split(' ')[0]).Distinct());
        Assert.Equal(lines[..^1], await silo.DescribeAsync(silo.Node.Store.Unrestricted, hasVersions: false));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Undelivered_events_arrive_from_a_directory_and_from_a_backup(bool isBackup)
    {
        var lines = ReadLines("events-b8fd9230.txt");
        using var backup = new MemoryStream(Convert.FromBase64String(lines[0].Split(' ')[1]));
        StoredSilo.Unpack(isBackup ? [] : lines, _directory);
        var events = new StoredEvents();

        await using var silo = await events.StartAsync(_directory);
        if (isBackup)
        {
            await silo.Node.Store.ImportAsync(backup, Token);
        }

        await Awaiting.UntilAsync(async () => await silo.Node.Store.Unrestricted.ListAsync("orleans/streams/", Token) is []);
        foreach (var reader in Enumerable.Range(0, StoredEvents.Streams).Select(static key => $"{key}").Append("reader"))
        {
            var arrived = events.Arrived.Where(line => line.StartsWith($"{reader} ", StringComparison.Ordinal));
            Assert.Equal([$"{reader} 0 eve", $"{reader} 1 eve", $"{reader} 2 eve"], arrived);
        }

        if (!isBackup)
        {
            await Awaiting.UntilAsync(async () => await silo.Node.Store.Unrestricted.ListAsync("orleans/state/PubSubStore/", Token) is [_]); // the explicit one
        }

        Assert.Equal(new(StoredEvents.Urgency.High), await silo.Node.Store.Unrestricted.GetAsync<StoredEvents.Ticket>("ticket", Token));
    }

    private sealed record PlainShelf(Dictionary<string, int> Counts);

    private sealed record PlainItem(string Name);

    private sealed record PlainAudit(Dictionary<string, object> Details);

    private static string[] ReadLines(string file) =>
        RepositoryFile.Read("test", "Gossip.Tests", "Compatibility", "Released", file).Split(['\r', '\n'], StringSplitOptions.RemoveEmptyEntries);

    private string[] Unpack(string commit) => StoredSilo.Unpack(ReadLines($"silo-{commit}.txt"), _directory);

    private static bool OutlivesLease(string line) =>
        !line.StartsWith("lock ", StringComparison.Ordinal) && !line.StartsWith("entry bound ", StringComparison.Ordinal);

    private int VersionOf(string folder) => File.ReadAllBytes(Path.Combine(_directory, folder, "identity"))[VersionOffset];
}
