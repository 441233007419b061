using Gossip.Tests;
using Xunit;

namespace Gossip.Twins.Tests.Procedures;

[Long]
public sealed class OutagePageTests
{
    [Theory(Explicit = true)]
    [InlineData(ChosenIn.Code, true, false)]
    [InlineData(ChosenIn.Configuration, false, false)]
    [InlineData(ChosenIn.Configuration, true, true)]
    [Follows("recovery.md", "Voters are permanently lost", 3)]
    public async Task Recovery_from_the_last_voter_keeps_reminders(ChosenIn chosen, bool lastVoterCrashes, bool hasMinimum)
    {
        await using var site = await ShopSite.CreateAsync(chosen, hasMinimum);
        var release = hasMinimum ? Release.WithoutDatabase(chosen).WithMinVoters() : Release.WithoutDatabase(chosen);
        var silos = await site.InitializeWithRemindersAsync(release);
        var last = silos[0];
        await silos.WaitForRemindersAsync();

        // Step 1
        await silos[1..].LoseAsync();

        // Step 2
        if (lastVoterCrashes)
        {
            await last.CrashAsync();
            await last.LaunchAsync(release);
            await last.Process.WhenAsync("voters must answer");
        }
        else
        {
            await Polling.UntilAsync("the outage", () => last.AskAsync(Verb.Ready), static health => health.Contains("no quorum", StringComparison.Ordinal));
        }

        // Step 3
        Assert.Contains(last.HostName, await last.RunToolAsync("table", "recover"), StringComparison.Ordinal);
        await last.RunToolAsync("table", "recover", "--yes");
        Assert.Contains(last.Address, await last.RunToolAsync("table", "status"), StringComparison.Ordinal);

        await last.WaitForAsync(Verb.ListSilos, last.Address);
        var added = await site.AddServersAsync(2);
        await added.LaunchAsync(release);
        silos = [last, .. added];
        await silos.WaitForHealthAsync();
        await silos.WaitForRemindersAsync();
        await last.ExpectAsync(Verb.CountReminders, ShopProtocol.Grains);
    }

    [Fact(Explicit = true)]
    [Follows("recovery.md", "Only the table is lost", 6)]
    public async Task Reminders_outlive_damage_to_every_copy_of_the_table()
    {
        const string Damaged = "this node's copy was damaged";
        await using var site = await ShopSite.CreateAsync();
        var release = Release.WithoutDatabase(ChosenIn.Configuration);
        var founding = release.WithFounding();
        var silos = await site.InitializeWithRemindersAsync(release);
        await silos.CrashAsync();
        Array.ForEach(silos, static silo => silo.DamageTable());

        // Step 1
        await silos.LaunchAsync(release);
        await Task.WhenAll(silos.Select(static silo => silo.Process.WhenAsync(Damaged)));
        Assert.Contains("The cluster has a store", await silos[0].RunFailingToolAsync("doctor"), StringComparison.Ordinal);

        // Step 2
        await silos[0].RunToolAsync("store", "export", "shop.backup");

        // Step 3
        await silos.CrashAsync();
        await silos.LaunchAsync(founding);
        await Task.WhenAll(silos.Select(static silo => silo.Process.WhenAsync(Damaged)));

        // Step 4
        await silos.CrashAsync();
        Array.ForEach(silos, static silo => silo.MoveDataAway());
        await silos.StartAsync(founding);

        // Step 5
        await silos[0].ExpectAsync(Verb.CountReminders, 0);
        await silos[0].RunToolAsync("store", "import", "shop.backup");

        // Step 6
        await silos.RollOutAsync(release);

        await silos.WaitForRemindersAsync();
        await silos[0].ExpectAsync(Verb.CountReminders, ShopProtocol.Grains);
    }

    [Theory(Explicit = true)]
    [InlineData(ChosenIn.Code)]
    [InlineData(ChosenIn.Configuration)]
    [Follows("recovery.md", "All data is lost", 5)]
    public async Task Backup_brings_reminders_to_new_silos(ChosenIn chosen)
    {
        await using var site = await ShopSite.CreateAsync(chosen);
        var release = Release.WithoutDatabase(chosen);
        var silos = await site.InitializeWithRemindersAsync(release);
        await silos[0].RunToolAsync("store", "export", "shop.backup");

        // Step 1
        await silos.CrashAsync();

        // Step 2
        Array.ForEach(silos, static silo => silo.MoveDataAway());
        await silos.LaunchWithoutTableAsync(release);
        Assert.Contains("volumes are mounted", await silos[0].RunFailingToolAsync("doctor"), StringComparison.Ordinal);

        // Step 3
        await silos[0].RunToolAsync("table", "init");
        await silos.WaitForHealthAsync();
        await silos[0].ExpectAsync(Verb.CountReminders, 0);

        // Step 4
        await silos[0].RunToolAsync("store", "import", "shop.backup");

        // Step 5
        await silos.RollOutAsync(release);
        var client = await site.AddServerAsync();
        await client.StartAsync(Release.GossipClient(chosen));

        await silos.WaitForRemindersAsync();
        await client.ExpectAsync(Verb.CountReminders, ShopProtocol.Grains);
    }

    [Theory(Explicit = true)]
    [InlineData(ChosenIn.Code)]
    [InlineData(ChosenIn.Configuration)]
    [Follows("recovery.md", "Two clusters", 4)]
    public async Task Second_cluster_is_exported_and_joins_the_first(ChosenIn chosen)
    {
        await using var site = await ShopSite.CreateAsync(chosen);
        var release = Release.WithoutDatabase(chosen);
        var seeds = await site.InitializeWithRemindersAsync(release);
        var added = await site.AddServerAsync();
        await added.StartAsync(release);
        ShopServer[] silos = [.. seeds, added];
        await silos.WaitForHealthAsync();

        // Two of the three seeds may create a table. They return without their data, while they cannot reach the other silos.
        var second = silos[..2];
        foreach (var silo in second)
        {
            await silo.StopAsync();
            silo.MoveDataAway();
        }

        await site.CutOffAsync(second);
        await second.LaunchAsync(release.WithFounding());
        await second.WaitForMembershipAsync();
        await second[0].ExpectAsync(Verb.Increment, 1);
        await site.HealAsync();
        foreach (var silo in second)
        {
            await Polling.UntilAsync("the group that must stop", () => silo.AskAsync(Verb.Ready), static health => health.Split(' ')[0] == "Unhealthy");
        }

        await silos[2].WaitForReadinessAsync();

        // Step 1. Only the second store has the counter.
        Assert.Contains("visits", await second[0].RunToolAsync("store", "list", "--seed", second[0].Address), StringComparison.Ordinal);
        Assert.DoesNotContain("visits", await second[0].RunToolAsync("store", "list", "--seed", silos[2].Address), StringComparison.Ordinal);

        // Step 2
        var backup = Path.Combine(site.Folder, "second.backup");
        await second[0].RunToolAsync("store", "export", backup, "--seed", second[0].Address);
        Assert.Contains("visits", await File.ReadAllTextAsync(backup, TestContext.Current.CancellationToken), StringComparison.Ordinal);

        // Step 3
        await second.StopAsync();

        // Step 4
        Array.ForEach(second, static silo => silo.MoveDataAway());
        await second.LaunchAsync(release);

        await silos.WaitForHealthAsync();
        await silos.WaitForRemindersAsync();
        await second[0].ExpectAsync(Verb.CountReminders, ShopProtocol.Grains);
    }
}
