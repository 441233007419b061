using Gossip.Tests;
using Xunit;

namespace Gossip.Twins.Tests.Procedures;

[Long]
public sealed class ProductionPageTests
{
    [Theory(Explicit = true)]
    [InlineData(ChosenIn.Code)]
    [InlineData(ChosenIn.Configuration)]
    [Follows("production.md", "From one silo to three", 3)]
    public async Task Only_silo_grows_to_three_with_its_store(ChosenIn chosen)
    {
        await using var site = await ShopSite.CreateAsync(chosen);
        await site.OpenPortAndDistributeKeyAsync();
        var silos = await site.AddServersAsync(3);
        var withAllSeeds = Release.WithoutDatabase(chosen);
        var withOneSeed = withAllSeeds.Unset("Gossip:Seeds").Set("Gossip:Seeds:0", silos[0].Address);

        // Step 1
        await silos[..1].StartAsync(withOneSeed);
        await silos[0].ExpectAsync(Verb.Increment, 1);

        // Step 2
        await silos[1..].LaunchAsync(withOneSeed);
        await silos.WaitForHealthAsync();

        // Step 3
        await silos.RollOutAsync(withAllSeeds);

        await silos[0].CrashAsync();
        await silos[1..].WaitForMembershipAsync();
        await silos[1].ExpectAsync(Verb.Increment, 2);
    }

    [Theory(Explicit = true)]
    [InlineData(ChosenIn.Code, 2)]
    [InlineData(ChosenIn.Configuration, 3)]
    [Follows("production.md", "Changing the ClusterId", 3)]
    public async Task New_cluster_id_keeps_the_store_there_and_back(ChosenIn chosen, int siloCount)
    {
        await using var site = await ShopSite.CreateAsync(chosen);
        await site.OpenPortAndDistributeKeyAsync();
        var servers = await site.AddServersAsync(3);
        var silos = servers[..siloCount];
        var thirdVoter = servers[siloCount..];
        var client = await site.AddServerAsync();
        await StartAsync("shop");
        await client.ExpectAsync(Verb.RegisterReminders, ShopProtocol.Grains);

        var visits = 0;
        foreach (var id in new[] { "shop-2", "shop" })
        {
            // Step 1
            await client.StopAsync();
            await servers.StopAsync();

            // Steps 2 and 3
            await StartAsync(id);

            visits++;
            await silos[0].ExpectAsync(Verb.Increment, visits);
            await client.ExpectAsync(Verb.CountReminders, ShopProtocol.Grains);
        }

        await silos.WaitForRemindersAsync();

        async Task StartAsync(string id)
        {
            var release = Release.WithoutDatabase(chosen).Set("Orleans:ClusterId", id);
            await thirdVoter.LaunchAsync(release with { Role = ShopRole.Voter });
            await silos.StartAsync(release);
            await Task.WhenAll(thirdVoter.Select(static voter => voter.WaitForAsync(Verb.Ready, ShopProtocol.Healthy)));
            await client.StartAsync(Release.GossipClient(chosen).Set("Orleans:ClusterId", id));
        }
    }
}
