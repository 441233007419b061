using Gossip.Tests;
using Xunit;

namespace Gossip.Twins.Tests.Procedures;

[Long]
public sealed class ProductionPageTests
{
    [Theory(Explicit = true)]
    [InlineData(ChosenIn.Code)]
    [InlineData(ChosenIn.Configuration)]
    [Follows("production.md", "The first start", 3)]
    public async Task One_configuration_serves_from_the_first_start(ChosenIn chosen)
    {
        await using var site = await ShopSite.CreateAsync(chosen);
        await site.OpenPortAndDistributeKeyAsync();
        var silos = await site.AddServersAsync(3);
        var release = Release.WithoutDatabase(chosen);

        // Step 1
        await silos[..2].LaunchWithoutTableAsync(release);
        Assert.Contains("only 2 of 3", await silos[0].RunFailingToolAsync("table", "init", "--timeout", "5s"), StringComparison.Ordinal);
        await silos[2].LaunchAsync(release);
        await silos[2].Process.WhenAsync("gossip table init");

        // Step 2
        await silos[0].RunToolAsync("table", "init");
        await silos.WaitForHealthAsync();

        // Step 3
        Assert.DoesNotContain("Founding", await silos[0].RunToolAsync("doctor"), StringComparison.Ordinal);

        // The silos stop together, and one never returns.
        await silos[0].ExpectAsync(Verb.Increment, 1);
        await silos.StopAsync();
        await silos[..2].LaunchAsync(release);
        await silos[..2].WaitForMembershipAsync();
        await silos[0].ExpectAsync(Verb.Increment, 2);
    }

    [Fact(Explicit = true)]
    public async Task First_start_needs_no_tool_with_Founding_and_doctor_then_names_that_setting()
    {
        await using var site = await ShopSite.CreateAsync();
        await site.OpenPortAndDistributeKeyAsync();
        var silos = await site.AddServersAsync(3);
        var release = Release.WithoutDatabase(ChosenIn.Configuration);

        await silos.StartAsync(release.WithFounding());

        Assert.Contains("remove Table:Founding", await silos[0].RunToolAsync("doctor"), StringComparison.Ordinal);
        await silos.RollOutAsync(release);
        Assert.DoesNotContain("Founding", await silos[0].RunToolAsync("doctor"), StringComparison.Ordinal);
    }

    [Fact(Explicit = true)]
    public async Task Store_beside_a_database_is_created_by_init()
    {
        await using var site = await ShopSite.CreateAsync();
        await site.StartRedisAsync();
        await site.OpenPortAndDistributeKeyAsync();
        var silos = await site.AddServersAsync(3);
        await silos.LaunchAsync(new Release(ChosenIn.Configuration).Choose(Call.RedisClustering).Add(Call.AddGossip).WithStore());
        await silos.WaitForMembershipAsync();

        Assert.Contains("volumes are mounted", await silos[0].RunFailingToolAsync("table", "status"), StringComparison.Ordinal);
        await silos[0].RunToolAsync("table", "init");

        await silos.WaitForHealthAsync();
        await silos[1].ExpectAsync(Verb.Increment, 1);
    }

    [Theory(Explicit = true)]
    [InlineData(ChosenIn.Code)]
    [InlineData(ChosenIn.Configuration)]
    public async Task Only_silo_grows_to_three_and_back_with_its_store(ChosenIn chosen)
    {
        await using var site = await ShopSite.CreateAsync(chosen);
        await site.OpenPortAndDistributeKeyAsync();
        var silos = await site.AddServersAsync(3);
        var release = Release.WithoutDatabase(chosen);
        await silos[0].LaunchAsync(release);
        await silos[0].RunToolAsync("table", "init", "--nodes", "1");
        await silos[0].ExpectAsync(Verb.Increment, 1);

        // The new silos are a majority of the seeds, and start while the old one is down.
        await silos[0].StopAsync();
        await silos[1..].LaunchWithoutTableAsync(release);
        await silos[0].LaunchAsync(release);
        await silos.WaitForHealthAsync();
        await silos[1].ExpectAsync(Verb.Increment, 2);

        await silos[0].StopAsync();
        await silos[1].StopAsync();
        await silos[2].ExpectAsync(Verb.Increment, 3);
        await silos[2].CrashAsync();
        await silos[2].StartAsync(release);
        await silos[2].ExpectAsync(Verb.Increment, 4);
    }

    [Theory(Explicit = true)]
    [InlineData(ChosenIn.Code, 2)]
    [InlineData(ChosenIn.Configuration, 3)]
    [Follows("migration.md", "Changing the ClusterId", 3)]
    public async Task New_cluster_id_keeps_the_store_there_and_back(ChosenIn chosen, int siloCount)
    {
        await using var site = await ShopSite.CreateAsync(chosen);
        await site.OpenPortAndDistributeKeyAsync();
        var servers = await site.AddServersAsync(3);
        var silos = servers[..siloCount];
        var thirdVoter = servers[siloCount..];
        var client = await site.AddServerAsync();
        await StartAsync("shop", isNew: true);
        await client.ExpectAsync(Verb.RegisterReminders, ShopProtocol.Grains);

        var visits = 0;
        foreach (var id in new[] { "shop-2", "shop" })
        {
            // Step 1
            await client.StopAsync();
            await servers.StopAsync();

            // Steps 2 and 3
            await StartAsync(id, isNew: false);

            visits++;
            await silos[0].ExpectAsync(Verb.Increment, visits);
            await client.ExpectAsync(Verb.CountReminders, ShopProtocol.Grains);
        }

        await silos.WaitForRemindersAsync();

        async Task StartAsync(string id, bool isNew)
        {
            var release = Release.WithoutDatabase(chosen).Set("Orleans:ClusterId", id);
            await thirdVoter.LaunchAsync(release with { Role = ShopRole.Voter });
            await (isNew ? silos.InitializeAsync(release) : silos.StartAsync(release));
            await Task.WhenAll(thirdVoter.Select(static voter => voter.WaitForAsync(Verb.Ready, ShopProtocol.Healthy)));
            await client.StartAsync(Release.GossipClient(chosen).Set("Orleans:ClusterId", id));
        }
    }
}
