using Gossip.Tests.Node;
using Xunit;

namespace Gossip.Tests.Tables;

/// <summary>How often a member with a table asks its seed provider while no seed runs. The world's scripts show why it must.</summary>
[Virtual]
public sealed class TablePresenceTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)] // a new seed can start just after the provider has recovered
    public async Task Provider_is_asked_within_the_wait_of_a_new_seed(bool fails)
    {
        await using var cluster = new LocalCluster();
        var (calls, hasTable) = (0, false);
        var node = await cluster.AddAloneAsync(options =>
        {
            options.Table = new TableOptions { Founding = TableFounding.Single };
            options.SeedProviders.Add(SeedProvider.From(_ =>
            {
                calls++;
                return fails && hasTable ? throw new HttpRequestException($"Too many requests: {calls}") : new([]);
            }));
        });
        await node.Table.ReadAllAsync(TestContext.Current.CancellationToken);
        (calls, hasTable) = (0, true);

        await Task.Delay(TimeSpan.FromMinutes(1), VirtualRun.TimeOfTest, TestContext.Current.CancellationToken);

        Assert.InRange(calls, 100, 150);
    }
}
