using Gossip.Tests.Messaging;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>What whole nodes do for the programs of version 0.4.</summary>
[Virtual]
public sealed class Version04OptionTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false, false, SendOutcome.Handled)]
    [InlineData(true, false, SendOutcome.NoHandler)]
    [InlineData(false, true, SendOutcome.NoHandler)]
    public async Task Handler_of_a_base_runs_only_by_the_new_rules(bool isSenderOld, bool isReceiverOld, SendOutcome outcome)
    {
        await using var cluster = new LocalCluster();
        var sender = await cluster.AddAsync(options => options.UseVersion04Rules = isSenderOld);
        var receiver = await cluster.AddAsync(options => options.UseVersion04Rules = isReceiverOld);
        receiver.Messages.Handle<Flush>(static (_, _, _) => default);
        await cluster.FormedAsync();

        var result = await sender.Messages.SendAsync(Target.All, new FlushOne("tea"), new() { Timeout = Awaiting.Silence }, Token);

        Assert.Equal(outcome, Assert.Single(result.Targets).Outcome);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Silo_without_the_library_fails_a_send_only_by_the_new_rules(bool isOld)
    {
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAsync(options => options.UseVersion04Rules = isOld);
        node.Messages.Handle<Flush>(static (_, _, _) => default);
        node.Messages.HostLink.Follow(new Dictionary<string, MessageHostState> { ["other"] = MessageHostState.Active });

        var result = await node.Messages.SendAsync(Target.All.IncludingSelf(), new Flush(), cancellationToken: Token);

        Assert.Equal(isOld, result.Succeeded);
    }

    [Fact]
    public async Task Node_notices_how_full_its_store_is()
    {
        await using var cluster = new LocalCluster();
        var node = await cluster.AddAsync(static options =>
        {
            options.Table = new TableOptions { InitialNodes = 1 };
            options.MessageTypes.AddCodec(new StandInForOrleans());
        });
        Assert.True(await StoresBothFormsAsync(new Note("tea")));

        await FillAsync(0, 28);
        await Awaiting.UntilAsync(async () => !await StoresBothFormsAsync(new Note("tea")));
        Assert.True(await StoresBothFormsAsync(new FlushOne("tea"))); // a read as its base needs both

        await FillAsync(28, 40);
        await Awaiting.UntilAsync(async () => !await StoresBothFormsAsync(new FlushOne("tea")));

        async Task FillAsync(int first, int end)
        {
            for (var i = first; i < end; i++)
            {
                await node.Store.SetAsync($"large/{i}", new byte[GossipStore.MaxValueSize], Token);
            }
        }

        async Task<bool> StoresBothFormsAsync<T>(T value)
        {
            await node.Store.SetAsync("small", value, Token);
            return (await node.Store.GetAsync("small", Token))!.Value.Bundle is not null;
        }
    }

    private sealed record Note(string Text);

    private record Flush;

    private sealed record FlushOne(string Key) : Flush;
}
