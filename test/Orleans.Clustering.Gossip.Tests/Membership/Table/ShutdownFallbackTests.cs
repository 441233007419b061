using Gossip;
using Orleans.Configuration;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Tests the stop of a silo that sees no other silo and whose table has lost its majority.</summary>
[Real]
public sealed class ShutdownFallbackTests
{
    private static readonly string ClusterId = $"farewell-{Guid.NewGuid()}";

    [Fact]
    public async Task Stopping_silo_without_a_majority_keeps_its_last_write_to_itself()
    {
        await using var keeper = ProviderHandle.Silo(ClusterId, static options =>
        {
            options.BindAddress = "127.0.0.1:0";
            options.Profile = GossipProfile.Local;
            options.Table!.Founding = TableFounding.Single;
        });
        await keeper.Table.InitializeMembershipTable(true);
        var own = Entries.New(SiloStatus.Active);
        var seed = keeper.Address;
        using var host = new StandInHost();
        await using var silo = ProviderHandle.Silo(
            ClusterId,
            options =>
            {
                options.BindAddress = "127.0.0.1:0";
                options.Profile = GossipProfile.Local;
                options.Seeds.Add(seed);
                options.Table!.Votes = false;
            },
            services: services => host.AddTo(services, own.SiloAddress));
        await silo.Table.InitializeMembershipTable(true);
        Assert.True(await silo.Table.InsertRow(own, (await silo.Table.ReadAll()).Version.Next()));
        var read = await silo.Table.ReadAll();
        await keeper.Node.StopAsync(new CancellationToken(canceled: true));
        silo.ExpectTimeouts();

        own.Status = SiloStatus.ShuttingDown;
        await Assert.ThrowsAsync<TableUnavailableException>(silo.Table.ReadAll);
        await Assert.ThrowsAsync<TableUnavailableException>(() => silo.Table.UpdateRow(own, read.Members[0].Item2, read.Version.Next()));

        host.StopApplication();
        await Assert.ThrowsAsync<TimeoutException>(() => silo.Table.UpdateRow(own, read.Members[0].Item2, read.Version.Next())); // it may have happened
        var last = await silo.Table.ReadAll();
        Assert.Equal(read.Members[0].Item2, Assert.Single(last.Members).Item2);
        Assert.Equal(read.Version.Version, last.Version.Next().Version); // no version of this silo alone
        Assert.True(silo.Options<ClusterMembershipOptions>().UseLivenessGossip);
        Assert.True(await silo.Table.UpdateRow(own, read.Members[0].Item2, last.Version.Next()));
        Assert.False(silo.Options<ClusterMembershipOptions>().UseLivenessGossip);
        var other = Entries.New(SiloStatus.Dead);
        await Assert.ThrowsAsync<TableUnavailableException>(() => silo.Table.UpdateRow(other, read.Members[0].Item2, read.Version.Next()));
    }
}
