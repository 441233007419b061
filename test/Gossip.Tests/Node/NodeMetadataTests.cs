using Gossip.Swim;
using Gossip.Tests.Security;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>Tags and metadata that change at run time.</summary>
[Virtual]
public class NodeMetadataTests
{
    private const int LargeValue = 40_000;
    private const int MuchLess = LargeValue / 2;

    /// <summary>A probe with a full header and a statement or two; a packet with the facts of these nodes would be larger.</summary>
    private const int SmallPacket = 200;
    private const int ManyDatagrams = 12;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Metadata_of_every_type_arrives_unchanged_and_can_be_deleted()
    {
        await using var cluster = await LocalCluster.StartAsync(3);
        var (a, c) = (cluster.Nodes.First(), cluster.Nodes.Last());
        await a.UpdateAsync(update => update.Set("text", "x").Set("number", 42).Set("flag", false).Set("bytes", new byte[] { 1 }).AddTag("web"), Token);
        Assert.True(a.View.Local.HasTag("web"));
        await cluster.UntilAllAsync(node => LocalCluster.Sees(node, a).Metadata.Count == 4);

        var seen = c.View.Find(a.Id)!;
        Assert.Equal(a.View.Local.Metadata.Select(pair => (pair.Key, pair.Value)), seen.Metadata.Select(pair => (pair.Key, pair.Value)));
        Assert.True(seen.HasTag("web"));

        await a.DeleteMetadataAsync("text", Token);
        await a.RemoveTagAsync("web", Token);
        await cluster.UntilAllAsync(node => !LocalCluster.Sees(node, a).HasTag("web") && LocalCluster.Sees(node, a).Metadata.Count == 3);
    }

    [Fact]
    [Real]
    public async Task Tag_with_a_comma_is_one_tag_and_logged()
    {
        var logs = new LogLines();
        await using var node = GossipNode.Create(new GossipOptions { BindAddress = "127.0.0.1:0", Tags = { "web, worker" } }, logs);
        await node.StartAsync(Token);

        Assert.True(node.View.Local.HasTag("web, worker"));
        Assert.Equal(1, logs.Count("'web, worker' contains a comma"));
    }

    [Fact]
    [Real]
    public async Task Comment_in_a_text_is_kept_and_logged_with_its_option()
    {
        var logs = new LogLines();
        var options = new GossipOptions
        {
            BindAddress = "127.0.0.1:0",
            Metadata = { ["city"] = "Oslo # the office", ["color"] = "#ff0000", ["language"] = "C#" },
            Table = new TableOptions { Zone = "a # the rack" },
        };
        await using var node = GossipNode.Create(options, logs);
        await node.StartAsync(Token);

        Assert.Equal(1, logs.Count("Metadata:city is 'Oslo # the office'"));
        Assert.Equal(1, logs.Count("Table.Zone is 'a # the rack'"));
        Assert.Equal(0, logs.Count("Metadata:color") + logs.Count("Metadata:language"));
        Assert.True(node.View.Local.Metadata.TryGet("city", out string? city) && city == "Oslo # the office");
    }

    [Fact]
    [Real]
    public async Task Variable_that_no_shell_replaced_is_logged_with_its_option()
    {
        var logs = new LogLines();
        var options = new GossipOptions
        {
            BindAddress = "127.0.0.1:0",
            Tags = { "$ROLE", "zone-${ZONE}", "cost$", "us$a" },
            Metadata = { ["pod"] = "$(POD_NAME)" },
            Table = new TableOptions { Zone = "%ZONE%" },
        };
        await using var node = GossipNode.Create(options, logs);
        await node.StartAsync(Token);

        Assert.Equal(4, logs.Count("was not replaced by its value"));
        foreach (var warning in new[]
        {
            "Tags is '$ROLE'",
            "Tags is 'zone-${ZONE}', in which ${ZONE} was",
            "Metadata:pod is '$(POD_NAME)'",
            "Table.Zone is '%ZONE%'",
        })
        {
            Assert.Equal(1, logs.Count(warning));
        }
    }

    [Fact]
    [Real]
    public async Task Advertised_address_without_BindAddress_is_logged_with_the_remedy()
    {
        var logs = new LogLines();
        await using var node = GossipNode.Create(new GossipOptions { AdvertiseAddress = "203.0.113.9:443" }, logs);
        await node.StartAsync(Token);

        Assert.Equal(1, logs.Count("Set BindAddress to 0.0.0.0:443"));
    }

    [Fact]
    public async Task Watch_of_one_key_returns_old_and_new_values()
    {
        await using var cluster = await LocalCluster.StartAsync(2);
        var (a, b) = (cluster.Nodes.First(), cluster.Nodes.Last());
        await using var changes = b.WatchMetadataAsync("load", Token).GetAsyncEnumerator(Token);
        await a.SetMetadataAsync("other", 1, Token);
        List<(NodeId, MetadataValue?, MetadataValue?)> seen = [];
        foreach (var step in new Func<Task>[]
        {
            () => a.SetMetadataAsync("load", 1, Token), () => a.SetMetadataAsync("load", 2, Token), () => a.DeleteMetadataAsync("load", Token),
        })
        {
            var next = changes.MoveNextAsync().AsTask();
            await step();
            Assert.True(await next.InTime());
            seen.Add((changes.Current.Member.Id, changes.Current.Previous, changes.Current.Current));
        }

        Assert.Equal([(a.Id, null, 1), (a.Id, 1, 2), (a.Id, 2, null)], seen);
    }

    [Fact]
    public async Task Update_beyond_the_metadata_limit_is_refused_as_a_whole()
    {
        await using var cluster = await LocalCluster.StartAsync(1);
        var node = cluster.Nodes.Single();
        await node.SetMetadataAsync("kept", 1, Token);

        await Assert.ThrowsAsync<MetadataLimitException>(() => node.UpdateAsync(
            update => update.Set("kept", 2).AddTag("web").Set("large", new string('x', GossipOptions.DefaultMaxMetadataBytes)), Token));
        Assert.Equal(1, node.View.Local.Metadata["kept"]);
        Assert.Empty(node.View.Local.Tags);
    }

    [Fact]
    public async Task Node_with_the_most_tags_allowed_can_use_a_table_and_topics()
    {
        await using var cluster = new LocalCluster();
        var a = await cluster.AddAsync(options =>
        {
            Enumerable.Range(0, MetadataLimits.Default.MaxEntries).ToList().ForEach(number => options.Tags.Add($"tag-{number}"));
            options.Table = new TableOptions();
        });
        var b = await cluster.AddAsync();
        await cluster.FormedAsync();
        await a.Table.ReadAllAsync(Token);
        await using var subscription = await a.Topics.SubscribeAsync("news", (_, _) => default, cancellationToken: Token);
        await Awaiting.UntilAsync(() => LocalCluster.Sees(b, a).Tags.Count == MetadataLimits.Default.MaxEntries);
    }

    [Fact]
    [Real]
    public async Task Metadata_change_sends_only_the_changed_value()
    {
        await using var cluster = new LocalCluster();
        var a = await cluster.AddAsync(options => options.Metadata["large"] = new string('x', LargeValue));
        await cluster.AddAsync();
        await cluster.AddAsync();
        await cluster.FormedAsync();
        await cluster.UntilAllAsync(node => LocalCluster.Sees(node, a).Metadata.ContainsKey("large"));
        await cluster.QuietAsync();

        var before = BytesSent();
        await a.SetMetadataAsync("small", 1, Token);
        await cluster.UntilAllAsync(node => LocalCluster.Sees(node, a).Metadata.ContainsKey("small"));
        Assert.InRange(BytesSent() - before, 1, MuchLess);

        long BytesSent() => cluster.Nodes.Sum(node =>
            node.RuntimeOrNull!.Sockets.Counters.DatagramBytesOut.Value + node.RuntimeOrNull!.Sockets.Counters.FrameBytesOut.Value);
    }

    [Fact]
    [Real]
    public async Task Metadata_that_all_members_know_is_not_sent_again()
    {
        await using var cluster = new LocalCluster();
        for (var i = 0; i < 3; i++)
        {
            await cluster.AddAsync(options => options.Metadata["text"] = new string('x', 2 * SmallPacket));
        }

        await cluster.FormedAsync();
        await cluster.UntilAllAsync(node => cluster.Nodes.All(other => LocalCluster.Sees(node, other).Metadata.ContainsKey("text")));
        await cluster.QuietAsync();

        foreach (var node in cluster.Nodes)
        {
            var counters = node.RuntimeOrNull!.Sockets.Counters;
            var (datagrams, bytes) = (counters.DatagramsOut.Value, counters.DatagramBytesOut.Value);
            await Awaiting.UntilAsync(() => counters.DatagramsOut.Value - datagrams >= ManyDatagrams);
            Assert.InRange((counters.DatagramBytesOut.Value - bytes) / (double)(counters.DatagramsOut.Value - datagrams), 1, SmallPacket);
        }
    }

    [Fact]
    public async Task Two_nodes_become_quiet_after_they_have_joined()
    {
        await using var cluster = await LocalCluster.StartAsync(2);

        await cluster.QuietAsync();
        Assert.All(cluster.Nodes, node => Assert.Equal(2, node.View.Present.Count()));
    }
}
