using Gossip.Silos;
using Xunit;

namespace Gossip.Tests.Messaging;

/// <summary>Four silos with the tag "match". The sender, 0, and the silos 1 and 2 are in "eu", and 3 is in "us".</summary>
[Virtual]
public sealed class WhereTests
{
    private const int Type = MessagingCluster.Type;

    private readonly MessagingCluster _cluster = new();

    public WhereTests()
    {
        foreach (var region in new[] { "eu", "eu", "eu", "us" })
        {
            var node = _cluster.Add(["match"]);
            node.Messages.Handle(Type, static (_, _) => default);
            Move(node, region);
        }

        List();
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private GossipMessaging Sender => _cluster.Nodes[0].Messages;

    [Fact]
    public async Task Narrowed_target_keeps_its_rule_for_the_sender()
    {
        Assert.Equal([0, 1, 2], await ReachAsync(Target.Silos("match").Where("region", "eu")));
        Assert.Equal([1, 2], await ReachAsync(Target.Tag("match").Where("region", "eu")));
        Assert.Equal([0, 1, 2], await ReachAsync(Target.Tag("match").Where("region", "eu").IncludingSelf()));
        Assert.Equal([3], await ReachAsync(Target.Nodes(_cluster.Nodes[1].Id, _cluster.Nodes[3].Id).Where("region", "us")));
        Assert.Equal([3], await ReachAsync(Target.Owners("key", 4).Where("region", "us")));
    }

    [Fact]
    public async Task Choice_is_among_those_that_match()
    {
        var inTurn = Target.RoundRobin(Target.Tag("match")).Where("region", "eu");

        List<int> reached = [.. await ReachAsync(inTurn), .. await ReachAsync(inTurn), .. await ReachAsync(inTurn)];
        Assert.Equal([1, 2, 1], reached);
        Assert.Equal([3], await ReachAsync(Target.Random(Target.Silos()).Where("region", "us")));
        Assert.Equal([3], await ReachAsync(Target.Least("jobs", Target.Silos()).Where("region", "us")));
    }

    [Fact]
    public async Task Filters_with_the_same_text_keep_their_own_recipients()
    {
        Assert.Equal([0, 1, 2, 3], await ReachAsync(Target.Silos().Where(MetadataFilter.Exists("region"))));
        Assert.Empty(await ReachAsync(Target.Silos().Where("region", "*")));
        Assert.Equal([3], await ReachAsync(Target.Silos().Where(MetadataFilter.Exists("region"), MetadataFilter.Contains("region", "s"))));
    }

    [Fact]
    public async Task Target_follows_the_metadata_and_its_predicate_follows_other_state()
    {
        var wanted = "us";
        var byValue = Target.Silos().Where("region", "us");
        var byPredicate = Target.Silos().Where(member => member.Metadata.ConvertOr("region", "") == wanted);
        Assert.Equal([3], await ReachAsync(byPredicate));
        Assert.Equal([3], await ReachAsync(byValue));

        wanted = "eu";
        Assert.Equal([0, 1, 2], await ReachAsync(byPredicate));

        Move(_cluster.Nodes[1], "us");
        Assert.Equal([1, 3], await ReachAsync(byValue));
    }

    [Fact]
    public async Task Silo_that_gossip_has_not_found_may_match_and_one_that_stops_is_skipped()
    {
        var target = Target.Silos("match").Where("region", "eu");
        _cluster.Nodes[1].State = MemberState.Leaving;
        _cluster.Publish();
        Assert.Equal([0, 2], await ReachAsync(target));

        List("unfound");

        Assert.Throws<GossipSendException>((await SendAsync(target)).EnsureHandled);
    }

    [Theory]
    [InlineData("match", "region", "EU", "Of 4 members, none meets the condition 'region=EU'. They have 'region=eu', 'region=us'.")]
    [InlineData("match", "Region", "eu", "Of 4 members, none meets the condition 'Region=eu'. They have 'region=eu', 'region=us'.")]
    [InlineData("match", "zone", "eu", "Of 4 members, none meets the condition 'zone=eu'. They have the keys 'region'.")]
    [InlineData("lobby", "region", "eu", "No silo has the tag 'lobby'.")]
    public async Task Empty_result_names_the_condition_and_what_was_seen(string tag, string key, string value, string expected)
    {
        var target = Target.Silos(tag).Where(key, value);

        var send = Assert.Throws<GossipSendException>((await SendAsync(Target.Least("jobs", target))).EnsureHandled);
        var request =
            await Assert.ThrowsAsync<MemberUnreachableException>(() => Sender.RequestAsync(target, Type, MessagePayload.Empty, cancellationToken: Token));

        Assert.All([send.Message, request.Message], text => Assert.Contains(expected, text, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Empty_result_names_an_earlier_condition()
    {
        var result = await SendAsync(Target.Silos().Where("region", "us").Where("region", "eu"));

        Assert.Contains("Of 1 member with 'region=us', none", Assert.Throws<GossipSendException>(result.EnsureHandled).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Empty_result_quotes_a_predicate()
    {
        var result = await SendAsync(Target.Silos().Where(static silo => silo.HasTag("gpu")));

        Assert.Contains("silo.HasTag(\"gpu\")", Assert.Throws<GossipSendException>(result.EnsureHandled).Message, StringComparison.Ordinal);
    }

    private void List(params string[] others) => Sender.HostLink.Follow(
        _cluster.Nodes.Select(static node => $"{node.Id}").Concat(others).ToDictionary(static address => address, static _ => MessageHostState.Active));

    private void Move(TestNode node, string region)
    {
        node.Metadata = new(new Dictionary<string, MetadataValue> { [SiloMetadata.AddressKey] = $"{node.Id}", ["region"] = region });
        _cluster.Publish();
    }

    private Task<SendResult> SendAsync(Target target) => _cluster.Run(Sender.SendAsync(target, Type, MessagePayload.Empty, cancellationToken: Token).AsTask());

    private async Task<List<int>> ReachAsync(Target target) =>
        [.. (await SendAsync(target)).Targets.Select(each => _cluster.Nodes.FindIndex(node => node.Self == each.Target)).Order()];
}
