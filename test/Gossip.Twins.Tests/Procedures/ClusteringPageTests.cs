using Gossip.Tests;
using Xunit;

namespace Gossip.Twins.Tests.Procedures;

[Long]
public sealed class ClusteringPageTests
{
    [Theory(Explicit = true)]
    [InlineData(ChosenIn.Code)]
    [InlineData(ChosenIn.Configuration)]
    [Follows("migration.md", "Migrating from another provider", 4)]
    public async Task Moving_from_redis_makes_one_cluster_and_keeps_reminders(ChosenIn chosen)
    {
        await using var site = await ShopSite.CreateAsync(chosen);
        await site.StartRedisAsync();
        var silos = await site.AddServersAsync(3);
        var client = await site.AddServerAsync();
        var release = new Release(chosen).Choose(Call.RedisClustering).Choose(Call.RedisReminders);
        await silos.StartAsync(release);
        await silos[0].ExpectAsync(Verb.RegisterReminders, ShopProtocol.Grains);

        // Steps 1 and 2. A silo that starts too early refuses.
        release = release.Add(Call.GossipClustering).Set(Manual.ReadSettings("clustering.md", "Several machines")).Unset("Gossip:Table:DataDirectory");
        await site.OpenPortAndDistributeKeyAsync();
        var early = await site.AddServerAsync();
        await early.LaunchAsync(release);
        Assert.NotEqual(0, await early.Process.WaitForExitAsync(cancellationToken: TestContext.Current.CancellationToken));
        Assert.Contains("lists running silos", early.Process.Output, StringComparison.Ordinal);

        // Step 3
        await silos.StopAsync();
        await silos.StartAsync(release);
        await client.StartAsync(Release.GossipClient(chosen));
        await silos.ExpectAsync(Verb.NameMembershipTable, "GossipMembershipTable");
        await client.ExpectAsync(Verb.CountReminders, ShopProtocol.Grains);

        // Step 4
        await silos.RollOutAsync(release.Drop(Call.RedisClustering));
        await silos.WaitForRemindersAsync();
    }

    [Theory(Explicit = true)]
    [InlineData(ChosenIn.Code)]
    [InlineData(ChosenIn.Configuration)]
    [Follows("migration.md", "Removing the library", 6)]
    [Follows("migration.md", "Migrating out of the store", 4)]
    public async Task Going_back_to_redis_keeps_data_tags_and_messages(ChosenIn chosen)
    {
        await using var site = await ShopSite.CreateAsync(chosen);
        await site.StartRedisAsync();
        await site.OpenPortAndDistributeKeyAsync();
        var silos = await site.AddServersAsync(3);
        var client = await site.AddServerAsync();
        var release = Release.WithoutDatabase(chosen).Choose(Call.GossipStorage).Add(Call.TagAndHandler);
        await silos.InitializeAsync(release);
        await silos[0].ExpectAsync(Verb.RegisterReminders, ShopProtocol.Grains);
        await silos[0].ExpectAsync(Verb.FillCarts, ShopProtocol.Grains);

        // Step 1
        release = await LeaveStoreAsync(silos, release);

        // Steps 2 to 4
        static Release GoBack(Release old) => old
            .Drop(Call.GossipClustering).Choose(Call.RedisClustering).Add(Call.AddGossip)
            .Unset("Gossip:Seeds").Unset("Gossip:Table")
            .Set("Orleans:ClusterId", "shop-2");

        // Step 5
        await silos.StopAsync();

        // Step 6
        await silos.StartAsync(GoBack(release));
        await client.StartAsync(GoBack(Release.GossipClient(chosen)));

        await silos.ExpectAsync(Verb.NameMembershipTable, "RedisMembershipTable");
        await client.ExpectAsync(Verb.Send, silos.Length);
        await client.ExpectAsync(Verb.CountSavedCarts, ShopProtocol.Grains);
        await client.ExpectAsync(Verb.CallTaggedGrains, ShopProtocol.Grains);
        await silos.WaitForRemindersAsync();
    }

    /// <summary>Returns a release that does not use the store.</summary>
    private static async Task<Release> LeaveStoreAsync(ShopServer[] silos, Release release)
    {
        // Step 1
        release = release.Drop(Call.GossipReminders).Choose(Call.RedisReminders);
        await silos.RollOutAsync(release.Add(Call.GossipReminders));

        // Step 2
        await silos[0].ExpectAsync(Verb.CopyRemindersOut, "Copy 20 reminders from GossipStore to Database: add 20, replace 0 and remove 0 there.");

        // Step 3. This release also brings the storage for the next step.
        release = release.Choose(Call.RedisStorage);
        await silos.RollOutAsync(release);
        await silos.ExpectAsync(Verb.NameReminderTable, "RedisReminderTable");

        // Step 4
        await silos[0].ExpectAsync(Verb.SaveCarts, ShopProtocol.Grains);
        return release.Drop(Call.GossipStorage);
    }
}
