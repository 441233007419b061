using Gossip.Coordination;
using Gossip.Paxos;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>Real nodes with a store that fits no frame.</summary>
[Virtual]
public sealed class LargeStoreTests
{
    private const int Values = 6;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    [Real]
    public async Task Voters_are_replaced_one_by_one_while_writes_go_on()
    {
        await using var nodes = await CoordinationNodes.StartAsync();
        var (first, client) = (nodes.Nodes.ToArray(), await nodes.StartClientAsync());
        await FillAsync(client, 1);
        using var stop = new CancellationTokenSource();
        var writing = Task.Run(
            async () =>
            {
                var count = 0;
                for (; !stop.IsCancellationRequested; count++)
                {
                    await client.Store.IncrementAsync("count", 1, Token);
                    await Task.Delay(5, Token);
                }

                return count;
            },
            Token);

        var added = first[^1];
        foreach (var old in first)
        {
            added = await nodes.JoinAsync(added, static options => options.Table = new TableOptions { Founding = TableFounding.Never });
            await added.Store.GetAsync("count", Token);
            await old.StopAsync(Token);
            await Awaiting.UntilAsync(async () => await AcceptedAsync(added) is { } value && !value.Configuration.HasVoterOn(old.Id));
        }

        await stop.CancelAsync();
        Assert.Equal(await writing, await client.Store.GetAsync<int>("count", Token));
        await AssertFilledAsync(client, 1);
    }

    [Fact]
    public async Task Voter_that_missed_more_than_the_history_catches_up_and_keeps_it_on_its_disk()
    {
        await using var nodes = await CoordinationNodes.StartAsync(isDurable: true);
        var (first, second, third) = (nodes[0], nodes[1], nodes[2]);
        await FillAsync(first, 1);
        await nodes.KillAsync(third);
        await FillAsync(first, 2);

        third = await nodes.StartVoterAsync(2, isDurable: true);
        await nodes.KillAsync(second);
        await Awaiting.UntilAsync(() => TryWriteAsync(first)); // needs the third vote
        await nodes.KillAsync(first);
        await nodes.KillAsync(third);

        third = await nodes.StartVoterAsync(2, isDurable: true);
        await Awaiting.UntilAsync(async () => await AcceptedAsync(third) is not null);
        var state = (CoordinationState)(await AcceptedAsync(third))!.State;
        Assert.All(Enumerable.Range(0, Values), i => Assert.True(state.Find($"value/{i}")!.Value.Span.SequenceEqual(ValueOf(i, 2))));
    }

    [Fact]
    public async Task Recovery_on_a_node_without_a_copy_fetches_the_whole_store()
    {
        await using var nodes = await CoordinationNodes.StartAsync();
        var (survivor, lost) = (nodes[0], nodes.Nodes.Skip(1).ToArray());
        await FillAsync(survivor, 1);
        var version = (await survivor.Store.SetAsync("last", "write", Token))!.Version;
        await Awaiting.UntilAsync(async () => await AcceptedAsync(survivor) is { } value && value.State.Height >= version);
        var voters = (await AcceptedAsync(survivor))!.Configuration;
        foreach (var node in lost)
        {
            await nodes.KillAsync(node);
        }

        var spare = await nodes.AddAsync(static options => options.Table = new TableOptions { Founding = TableFounding.Never });
        await Awaiting.UntilAsync(async () => await spare.GetCoordinationStatusAsync(Token) is { HasQuorum: false }
            && spare.CoordinationOrNull?.Host is { } host && voters.Equals(host.Register.Voters)
            && await host.Register.Pump.InvokeAsync((engine, _) => engine.Peers.GetValueOrDefault(survivor.Id)?.Announcement is not null, Token));
        await spare.CoordinationRecovery.RecoverAsync(Token).InTime();

        await AssertFilledAsync(spare, 1);
        Assert.True((await spare.Store.SetAsync("last", new byte[GossipStore.MaxValueSize], Token))!.Version > version);
    }

    private static byte[] ValueOf(int index, int round)
    {
        var value = new byte[GossipStore.MaxValueSize];
        new Random((round * Values) + index).NextBytes(value);
        return value;
    }

    private static async Task FillAsync(GossipNode node, int round)
    {
        for (var i = 0; i < Values; i++)
        {
            await node.Store.SetAsync($"value/{i}", ValueOf(i, round), Token);
        }
    }

    private static async Task AssertFilledAsync(GossipNode node, int round)
    {
        for (var i = 0; i < Values; i++)
        {
            Assert.True((await node.Store.GetAsync<byte[]>($"value/{i}", Token))!.SequenceEqual(ValueOf(i, round)));
        }
    }

    private static async Task<bool> TryWriteAsync(GossipNode node)
    {
        try
        {
            return await node.Store.SetAsync("probe", "", Token) is not null;
        }
        catch (CoordinationUnavailableException)
        {
            return false; // the restarted voter has not found the others yet
        }
    }

    private static async Task<RegisterValue?> AcceptedAsync(GossipNode node) => node.CoordinationOrNull?.Host is { } host
        ? await host.Register.Pump.InvokeAsync(static (engine, _) => engine.Acceptor.Value, Token)
        : null;
}
