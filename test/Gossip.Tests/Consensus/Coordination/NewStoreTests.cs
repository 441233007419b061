using Gossip.Testing;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>A node that does not vote takes a lock in a store that is so new that gossip has not told of it.</summary>
[Virtual]
public sealed class NewStoreTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true, 1)]
    [InlineData(true, 3)]
    [InlineData(false, 1)]
    [InlineData(false, 3)]
    public async Task Lock_comes_at_once_and_stays_while_the_view_changes(bool isClient, int members)
    {
        await using var cluster = await MemoryNodes.StartAsync([.. Enumerable.Range(0, members).Select(static index => $"member-{index}")]);
        var holder = await cluster.AddAsync("holder", options => (options.Client, options.Table) = (isClient, new TableOptions { Votes = false }), Token);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(3), Token);

        var creating = cluster.Nodes.Values.Where(node => node != holder).Select(static node => node.Locks.AcquireAsync(node.View.Local.Name, Token)).ToList();
        var acquiring = holder.Locks.AcquireAsync("job", Token);
        for (var step = 0; step < 1000; step++)
        {
            await cluster.RunAsync(holder.SetMetadataAsync("step", step, Token), Token);
            await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(1), Token);
        }

        await cluster.RunAsync(Task.WhenAll(creating), Token);
        Assert.True(acquiring.IsCompletedSuccessfully, "The lock has not come.");
        Assert.True((await acquiring).IsHeld, "The lock is lost.");
    }
}
