using Gossip.Tests;
using Xunit;

namespace Gossip.Twins.Tests.Procedures;

[Long]
public sealed class KeepYourTablePageTests
{
    public enum Database
    {
        Redis,
        AzureTable,
    }

    [Theory(Explicit = true)]
    [InlineData(ChosenIn.Code, Database.Redis)]
    [InlineData(ChosenIn.Configuration, Database.Redis)]
    [Follows("keep-your-table.md", "Rolling out", 4)]
    public async Task Rollout_brings_messages_and_tags_and_can_be_undone(ChosenIn chosen, Database database)
    {
        await using var site = await ShopSite.CreateAsync(chosen, database);
        var (clustering, reminders) = await StartDatabaseAsync(site, database);
        var silos = await site.AddServersAsync(3);
        var client = await site.AddServerAsync();
        var old = new Release(chosen).Choose(clustering).Choose(reminders);
        await silos.StartAsync(old);
        await silos[0].ExpectAsync(Verb.RegisterReminders, ShopProtocol.Grains);

        // Step 1
        await site.OpenPortAndDistributeKeyAsync();

        // Step 2. Beside old silos, grain calls work and sends do not succeed.
        var release = old.Add(Call.TagAndHandler);
        await silos[..1].ReplaceAsync(release);
        await silos[0].ExpectAsync(Verb.CountReminders, ShopProtocol.Grains);
        Assert.StartsWith("Failed", await silos[0].AskAsync(Verb.Send), StringComparison.Ordinal);
        await silos[1..].ReplaceAsync(release);
        await client.StartAsync(new Release(chosen, ShopRole.Client).Choose(clustering).Add(Call.AddGossip));

        // Step 3
        await silos.WaitForHealthAsync();

        // Step 4
        await silos.ExpectAsync(Verb.Send, silos.Length);
        await client.ExpectAsync(Verb.Send, silos.Length);
        await client.ExpectAsync(Verb.CallTaggedGrains, ShopProtocol.Grains);

        // Going back
        await client.StopAsync();
        await silos.RollOutAsync(old);
        await silos[0].ExpectAsync(Verb.CountReminders, ShopProtocol.Grains);
    }

    [Theory(Explicit = true)]
    [InlineData(ChosenIn.Code, Database.Redis)]
    [InlineData(ChosenIn.Configuration, Database.Redis)]
    [InlineData(ChosenIn.Configuration, Database.AzureTable)]
    [Follows("keep-your-table.md", "The store and locks", 3)]
    [Follows("migration.md", "Copying reminders", 4)]
    public async Task Reminders_move_to_the_store_and_back_and_outlast_crashes(ChosenIn chosen, Database database)
    {
        await using var site = await ShopSite.CreateAsync(chosen, database);
        var (clustering, reminders) = await StartDatabaseAsync(site, database);
        await site.OpenPortAndDistributeKeyAsync();
        var silos = await site.AddServersAsync(3);
        var inDatabase = new Release(chosen).Choose(clustering).Choose(reminders).Add(Call.AddGossip);
        await silos.StartAsync(inDatabase);
        await silos[0].ExpectAsync(Verb.RegisterReminders, ShopProtocol.Grains);
        var databaseTable = await silos[0].AskAsync(Verb.NameReminderTable);

        // The store, steps 1 to 3
        inDatabase = inDatabase.WithStore();
        await silos[..1].ReplaceAsync(inDatabase);
        Assert.StartsWith("Degraded", await silos[0].AskAsync(Verb.Ready), StringComparison.Ordinal);
        await silos[1..].ReplaceAsync(inDatabase);
        await silos[0].RunToolAsync("table", "init");
        await silos.WaitForHealthAsync();
        await silos[0].ExpectAsync(Verb.Increment, 1);

        // Copying, steps 3 and 4
        await silos[0].ExpectAsync(Verb.CopyRemindersIn, "Copy 20 reminders from Database to GossipStore: add 20, replace 0 and remove 0 there.");
        var inStore = inDatabase.Drop(reminders).Choose(Call.GossipReminders);
        await silos.RollOutAsync(inStore);
        await silos.ExpectAsync(Verb.NameReminderTable, "GossipReminderTable");

        await silos.CrashAsync();
        silos = await site.MoveDisksAsync(silos);
        await silos.StartAsync(inStore);
        await silos.WaitForRemindersAsync();
        await silos[0].ExpectAsync(Verb.Increment, 2);

        // The database still has this reminder, and must not bring it back.
        await silos[0].ExpectAsync(Verb.RemoveFirstReminder, true);

        // Leaving the store (clustering.md), step 1
        await silos.RollOutAsync(inDatabase.Add(Call.GossipReminders));
        Assert.Contains("UseGossipReminders() replaces", silos[0].Process.Output, StringComparison.Ordinal);

        // Leaving the store (clustering.md), steps 2 and 3
        await silos[0].ExpectAsync(Verb.CopyRemindersOut, "Copy 19 reminders from GossipStore to Database: add 0, replace 0 and remove 1 there.");
        await silos.RollOutAsync(inDatabase);
        await silos.ExpectAsync(Verb.NameReminderTable, databaseTable);

        await silos.CrashAsync();
        await silos.StartAsync(inDatabase);
        await silos.WaitForRemindersAsync(ShopProtocol.Grains - 1);
        await silos[0].ExpectAsync(Verb.CountReminders, ShopProtocol.Grains - 1);
    }

    [Theory(Explicit = true)]
    [InlineData(ChosenIn.Code, Database.AzureTable)]
    public async Task First_start_with_reminders_in_the_store_serves(ChosenIn chosen, Database database)
    {
        await using var site = await ShopSite.CreateAsync(chosen, database);
        var (clustering, _) = await StartDatabaseAsync(site, database);
        await site.OpenPortAndDistributeKeyAsync();
        var silos = await site.AddServersAsync(3);

        await silos.InitializeAsync(new Release(chosen).Choose(clustering).Add(Call.TagAndHandler).WithStore().Choose(Call.GossipReminders));

        await silos.ExpectAsync(Verb.Send, silos.Length);
        await silos[0].ExpectAsync(Verb.RegisterReminders, ShopProtocol.Grains);
        await silos.WaitForRemindersAsync();
    }

    private static async Task<(Call Clustering, Call Reminders)> StartDatabaseAsync(ShopSite site, Database database)
    {
        if (database == Database.AzureTable)
        {
            await site.StartAzuriteAsync();
            return (Call.AzureClustering, Call.AzureReminders);
        }

        await site.StartRedisAsync();
        return (Call.RedisClustering, Call.RedisReminders);
    }
}
