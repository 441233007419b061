using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>Tests which handlers get a message, and when a send succeeds.</summary>
[Virtual]
public sealed class SendRuleTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Handler_of_a_base_gets_a_derived_message()
    {
        await using var cluster = new LocalCluster();
        var (sender, receiver) = (await cluster.AddAsync(), await cluster.AddAsync());
        Flush? heard = null;
        receiver.Messages.Handle<Flush>((flush, _, _) =>
        {
            heard = flush;
            return default;
        });
        await cluster.FormedAsync();

        await sender.Messages.SendAsync(Target.All, new FlushOne("tea"), new() { Timeout = Awaiting.Silence }, Token);

        Assert.Equal(new FlushOne("tea"), heard);
    }

    [Fact]
    public async Task Silo_without_the_library_fails_a_send()
    {
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAsync();
        node.Messages.Handle<Flush>(static (_, _, _) => default);
        node.Messages.HostLink.Follow(new Dictionary<string, MessageHostState> { ["other"] = MessageHostState.Active });

        var result = await node.Messages.SendAsync(Target.All.IncludingSelf(), new Flush(), cancellationToken: Token);

        Assert.False(result.Succeeded);
    }

    private record Flush;

    private sealed record FlushOne(string Key) : Flush;
}
