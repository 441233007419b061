using Gossip.Runtime;
using Gossip.Swim;
using Gossip.Tests.Security;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node;

[Virtual]
public sealed class NodeNameTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    [Real]
    public async Task Name_appears_in_members_logs_and_errors()
    {
        await using var cluster = new LocalCluster();
        var web = await cluster.AddAsync(static options => options.NodeId = "web-1");
        var log = new LogLines();
        await using var other = await GossipNode.StartAsync(
            cluster.Options(options => options.Seeds.Add(LocalCluster.Address(web))), log, cancellationToken: Token);
        await Awaiting.UntilAsync(() => log.Lines.Any(static line => line.Contains("Member web-1@", StringComparison.Ordinal)));

        var error = await Assert.ThrowsAsync<NoHandlerException>(() => other.Streams.OpenAsync(web.Id, 200, cancellationToken: Token));

        var member = other.View.Find(web.Id)!;
        Assert.Equal(("web-1", 0, 0), (member.Name, member.Tags.Count, member.Metadata.Count));
        Assert.StartsWith("web-1@", error.Message, StringComparison.Ordinal);
        Assert.Contains(log.Lines, line => line.Contains($"Gossip node {Environment.MachineName}:{other.View.Local.Address.Port}@", StringComparison.Ordinal));
        Assert.DoesNotContain(
            log.Lines,
            line => line.Contains(web.Id.Prefix, StringComparison.Ordinal) || line.Contains(other.Id.Prefix, StringComparison.Ordinal));
        Assert.Equal(web.Id, NodeId.Parse(web.Id.ToString()));
    }

    [Fact]
    [Real]
    public async Task Uuid_is_no_name()
    {
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAsync(static options => options.NodeId = Guid.NewGuid().ToString());

        Assert.Equal($"{Environment.MachineName}:{node.View.Local.Address.Port}", node.View.Local.Name);
    }

    [Fact]
    public async Task Received_name_stays_text()
    {
        await using var cluster = await LocalCluster.StartAsync(2);
        var (observer, other) = (cluster.Nodes.First(), cluster.Nodes.Last());
        (MetadataValue? Sent, string Shown)[] names =
        [
            ("a\r\nb\e[31m\u202e", "a  b?[31m?"),
            (42, other.Id.Prefix),
            (new string('x', 5000), new string('x', 128) + "…"),
            (" \n", other.Id.Prefix),
            ("last", "last"),
            (null, other.Id.Prefix), // as a member of an older version
        ];
        foreach (var (sent, shown) in names)
        {
            await ClaimAsync(other, sent);
            await Awaiting.UntilAsync(() => observer.View.Find(other.Id)!.Name == shown);
            Assert.Equal(shown, other.Id.DisplayName);
        }
    }

    [Fact]
    public async Task Members_with_one_name_are_told_apart()
    {
        await using var cluster = new LocalCluster();
        var (first, second) = (await cluster.AddAsync(static options => options.NodeId = "web-1"), await cluster.AddAsync());

        await ClaimAsync(second, "web-1");
        await cluster.UntilAllAsync(static node => node.View.Members.Count(static member => member.Name == "web-1") == 2);

        Assert.Null(first.View.FindByName("web-1"));
        Assert.All([first.Id, second.Id], id => Assert.Equal(($"web-1~{id.Prefix}", id), (id.DisplayName, first.View.FindByName(id.DisplayName)!.Id)));
    }

    /// <summary>The joining node learns of its seed from the reply, and of the seed's name only from the view exchange after it.</summary>
    [Fact]
    public async Task Line_about_a_new_member_waits_for_its_name()
    {
        await using var cluster = new LocalCluster();
        var web = await cluster.AddAsync(static options => options.NodeId = "web-1");
        GossipNode? node = null;
        var known = new TaskCompletionSource<string?>(TaskCreationOptions.RunContinuationsAsynchronously);
        var log = new LogLines(line => _ = line.StartsWith("Member web-1@", StringComparison.Ordinal) && known.TrySetResult(node!.View.Find(web.Id)?.Name));
        await using var started = node = await GossipNode.StartAsync(cluster.Options(), log, cancellationToken: Token);

        await node.JoinAsync([LocalCluster.Address(web)], Token);

        Assert.Equal("web-1", await known.Task.InTime());
    }

    private static Task<bool> ClaimAsync(GossipNode node, MetadataValue? name) => node.RuntimeOrNull!.Pump.CallAsync(
        (engine, now) =>
        {
            engine.ChangeMetadata(now, [new MetadataEdit(MetadataKind.System, ViewBuilder.NameKey, name)]);
            return true;
        },
        Token);
}
