using Gossip.Tests;
using Gossip.Tests.Compatibility;
using Gossip.Twins.Tests.Procedures;
using Xunit;

namespace Gossip.Twins.Tests.Cards;

/// <summary>Silos without a database, on machines with several network cards.</summary>
[Long]
public sealed class SeveralCardsTests
{
    private const string Fault = "answers at 10.77.0.1, but advertises 10.20.0.1:";

    /// <summary>The first choice of both a node and Orleans.</summary>
    private static readonly Card Front = new("10.20.0", HasGateway: true);

    private static readonly Release ByDefault = Release.WithoutDatabase(ChosenIn.Code).Add(Call.TagAndHandler);
    private static readonly Release Silo = ByDefault.WithFounding();
    private static readonly Release Client = Release.GossipClient(ChosenIn.Code);

    /// <summary>The seeds do not create the table, so they need not advertise their listed addresses.</summary>
    private static readonly Release Counted = Silo.Set("Gossip:Table:InitialNodes", "3");

    [Fact]
    public async Task Silos_take_the_card_of_their_seeds()
    {
        await using var site = await CardSite.CreateAsync();
        var silos = await site.AddServersAsync(3, new Card("10.0.2", HasGateway: true, IsShared: false), new Card("10.0.0", IsShared: false), Card.Seeds);
        var client = await site.AddServerAsync(Card.Seeds);

        await silos.InitializeAsync(ByDefault);

        await client.StartAsync(Client);
        await client.ExpectAsync(Verb.Send, silos.Length);
    }

    [Fact]
    public async Task Rollout_of_Founding_Never_keeps_the_addresses()
    {
        await using var site = await CardSite.CreateAsync();
        var silos = await site.AddServersAsync(3, Front, Card.Seeds);
        var client = await site.AddServerAsync(Card.Seeds);
        await silos.StartAsync(Silo);

        await silos.RollOutAsync(Silo.WithNever());

        await client.StartAsync(Client);
        await client.ExpectAsync(Verb.Send, silos.Length);
    }

    [Fact]
    public async Task Client_and_doctor_name_the_address_that_they_cannot_reach_and_the_setting_that_mends_it()
    {
        await using var site = await CardSite.CreateAsync();
        var silos = await site.AddServersAsync(3, Front, Card.Seeds);
        var client = await site.AddServerAsync(Card.Seeds);
        await silos.LaunchAsync(Counted);
        await Task.WhenAll(silos.Select(static silo => silo.WaitForAsync(Verb.Ready, ShopProtocol.Healthy)));
        await silos[0].Process.WhenAsync("set Gossip:AdvertiseNetwork to 10.77.0.0/24");

        await client.LaunchAsync(Client);
        await client.Process.WhenAsync(Fault);
        Assert.InRange(client.Process.Output.Split("[101313]").Length - 1, 0, 2); // Orleans' third attempt to find a gateway fails after 20 s
        Assert.Contains("set AdvertiseNetwork", client.Process.Output, StringComparison.Ordinal);
        Assert.Contains(Fault, await client.RunFailingToolAsync("doctor", "--seed", silos[0].Address), StringComparison.Ordinal);
        await client.CrashAsync();

        await silos.StopAsync();
        await silos.StartAsync(Counted.Set("Gossip:AdvertiseNetwork", "10.77.0.0/24"));
        await client.StartAsync(Client);
        await client.ExpectAsync(Verb.Send, silos.Length);
    }

    [Fact(Explicit = true)]
    public async Task Client_that_gives_up_names_the_cause()
    {
        await using var site = await CardSite.CreateAsync();
        var silo = await site.AddServerAsync(Front, Card.Seeds);
        var client = await site.AddServerAsync(Card.Seeds);
        await silo.StartAsync(Silo.Set("Orleans:Endpoints:AdvertisedIPAddress", "10.20.0.1").Set("Gossip:Table:Founding", "Single")
            .Set("Gossip:AdvertiseAddress", silo.Address));

        await client.LaunchAsync(Client);

        await client.Process.WaitForExitAsync(TimeSpan.FromMinutes(8));
        Assert.Matches($"Unhandled exception.*{Fault}30000", client.Process.Output);
    }

    [Fact(Explicit = true)]
    public async Task Joining_silo_names_the_silo_port_that_it_cannot_reach()
    {
        await using var site = await CardSite.CreateAsync();
        var first = await site.AddServerAsync(Front, Card.Seeds);
        var second = await site.AddServerAsync(new Card("10.30.0"), Card.Seeds); // Orleans would use a connection from the first silo
        await first.StartAsync(Silo.Set("Orleans:Endpoints:AdvertisedIPAddress", "10.20.0.1").Set("Gossip:Table:Founding", "Single")
            .Set("Gossip:AdvertiseAddress", first.Address));

        await second.LaunchAsync(Silo.Set("Orleans:Endpoints:AdvertisedIPAddress", "10.30.0.2"));

        await second.Process.WaitForExitAsync(Polling.Patience);
        Assert.Contains($"{Fault}11111", second.Process.Output, StringComparison.Ordinal);
    }

    [Theory(Explicit = true)]
    [InlineData("10.20.0", false)] // both have chosen the front, and the client reaches only that
    [InlineData("10.99.0", true)] // Orleans has chosen the seeds' network, and the node the front
    public async Task Cluster_of_the_last_release_keeps_its_client_through_a_rolling_update(string frontNetwork, bool clientReachesSeeds)
    {
        await using var site = await CardSite.CreateAsync(frontNetwork);
        var program = await ReleasedSource.BuildAsync(ReleasedSource.Last, "Gossip.SiloProgram");
        var front = Front with { Network = frontNetwork };
        var silos = await site.AddServersAsync(3, front, Card.Seeds);
        var client = await site.AddServerAsync(clientReachesSeeds ? [front, Card.Seeds] : [front]);
        await silos.LaunchAsync(Counted with { Program = program });
        await Task.WhenAll(silos.Select(static silo => silo.WaitForAsync(Verb.Ready, ShopProtocol.Healthy)));
        var clientSettings = Client.Unset("Gossip:Seeds").Set("Gossip:Seeds", $"{frontNetwork}.1,{frontNetwork}.2");
        await client.StartAsync(clientSettings with { Program = program });
        var addresses = await silos[0].AskAsync(Verb.ListSilos);

        foreach (var silo in silos)
        {
            if (silo == silos[^1])
            {
                await client.StopAsync();
                await client.StartAsync(clientSettings);
            }

            await new[] { silo }.ReplaceAsync(Counted);
            await client.WaitForAsync(Verb.Send, $"{silos.Length}");
        }

        await silos[0].WaitForAsync(Verb.ListSilos, addresses);
        await Task.WhenAll(silos.Select(static silo => silo.WaitForAsync(Verb.Ready, ShopProtocol.Healthy)));
    }
}
