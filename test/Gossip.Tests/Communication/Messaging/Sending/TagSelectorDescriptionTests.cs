using Gossip.Tests.Node;
using Xunit;

namespace Gossip.Tests.Messaging;

[Virtual]
public sealed class TagSelectorDescriptionTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Send_and_request_to_an_unknown_tag_name_it_and_the_known_ones()
    {
        await using var cluster = new LocalCluster();
        await cluster.FormAsync(2, static options =>
        {
            options.Tags.Add("api");
            options.Tags.Add("web");
        });
        Target[] targets =
        [
            Target.Tag("Web"), Target.Tag("Web").IncludingSelf(), Target.Random(Target.Tag("Web")), Target.AnyOfTags("Web"), Target.Matching("Web"),
            Target.Owner("key", "Web"),
        ];

        foreach (var target in targets)
        {
            var result = await cluster[0].Messages.SendAsync(target, "hello", Token);
            var send = Assert.Throws<GossipSendException>(result.EnsureHandled);
            var request = await Assert.ThrowsAsync<MemberUnreachableException>(() => cluster[0].Messages.RequestAsync<string, string>(target, "hello", Token));

            Assert.All(
                [send.Message, request.Message],
                static text => Assert.Contains("tag 'Web'. The known tags are 'web', 'api'.", text, StringComparison.Ordinal));
        }
    }

    [Fact]
    public async Task Send_to_silos_lists_only_the_present_tags_of_silos()
    {
        await using var cluster = new LocalCluster();
        var worker = await cluster.AddAsync(static options => options.Tags.Add("worker"));
        Assert.Contains("knows no silo", await FailureAsync(worker), StringComparison.Ordinal);

        await cluster.JoinAsync(worker, static options =>
        {
            options.Tags.Add("web");
            options.Metadata["orleans.silo"] = "127.0.0.1:1@1";
        });
        await worker.WaitForViewAsync(static view => view.WithTag("web").Any(), Token);

        Assert.Contains("No silo has the tag 'Web'. The known tags are 'web'.", await FailureAsync(worker), StringComparison.Ordinal);
    }

    private static async Task<string> FailureAsync(GossipNode sender)
    {
        var result = await sender.Messages.SendAsync(Target.Silos("Web"), "hello", Token);
        return Assert.Throws<GossipSendException>(result.EnsureHandled).Message;
    }
}
