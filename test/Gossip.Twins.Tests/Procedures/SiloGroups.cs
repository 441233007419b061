namespace Gossip.Twins.Tests.Procedures;

/// <summary>What an operator does with all silos of a cluster.</summary>
internal static class SiloGroups
{
    /// <summary>Starts the silos together, and waits until they are one healthy cluster.</summary>
    public static async Task StartAsync(this ShopServer[] silos, Release release)
    {
        await silos.LaunchAsync(release);
        await silos.WaitForHealthAsync();
    }

    public static Task LaunchAsync(this ShopServer[] silos, Release release) => Task.WhenAll(silos.Select(silo => silo.LaunchAsync(release)));

    public static Task StopAsync(this ShopServer[] silos) => Task.WhenAll(silos.Select(static silo => silo.StopAsync()));

    public static Task CrashAsync(this ShopServer[] silos) => Task.WhenAll(silos.Select(static silo => silo.CrashAsync()));

    public static Task LoseAsync(this ShopServer[] silos) => Task.WhenAll(silos.Select(static silo => silo.LoseAsync()));

    public static Task ExpectAsync(this ShopServer[] silos, Verb verb, object expected) => Task.WhenAll(silos.Select(silo => silo.ExpectAsync(verb, expected)));

    /// <summary>Replaces one silo at a time. As on Kubernetes, the next silo stops when the new one passes its readiness probe.</summary>
    public static async Task ReplaceAsync(this ShopServer[] silos, Release release)
    {
        foreach (var silo in silos)
        {
            await silo.StopAsync();
            await silo.StartAsync(release);
            await silo.WaitForReadinessAsync();
        }
    }

    public static async Task RollOutAsync(this ShopServer[] silos, Release release)
    {
        await silos.ReplaceAsync(release);
        await silos.WaitForHealthAsync();
    }

    public static string ListAddresses(this ShopServer[] silos) => string.Join(' ', silos.Select(static silo => silo.Address).Order(StringComparer.Ordinal));

    /// <summary>Waits until Orleans on each silo lists exactly these silos, at the addresses of their machines.</summary>
    public static Task WaitForMembershipAsync(this ShopServer[] silos)
    {
        var addresses = silos.ListAddresses();
        return Task.WhenAll(silos.Select(silo => silo.WaitForAsync(Verb.ListSilos, addresses)));
    }

    public static async Task WaitForHealthAsync(this ShopServer[] silos)
    {
        await silos.WaitForMembershipAsync();
        await Task.WhenAll(silos.Select(static silo => silo.WaitForAsync(Verb.Ready, ShopProtocol.Healthy)));
    }

    /// <summary>Waits until each reminder has fired once more.</summary>
    public static Task WaitForRemindersAsync(this ShopServer[] silos, int reminders = ShopProtocol.Grains)
    {
        foreach (var silo in silos)
        {
            silo.Ticks.Clear();
        }

        var all = $"{reminders}";
        return Polling.UntilAsync($"ticks of {all} reminders", CountAsync, count => count == all);

        Task<string> CountAsync() => Task.FromResult($"{silos.SelectMany(static silo => silo.Ticks).Distinct().Count()}");
    }

    /// <summary>Starts silos that create no table, and waits until each has found the others.</summary>
    public static async Task LaunchWithoutTableAsync(this ShopServer[] silos, Release release)
    {
        await silos.LaunchAsync(release);
        await Task.WhenAll(silos.Select(static silo => silo.Process.WhenAsync("gossip table init")));
        await Polling.UntilAsync(
            "all members",
            () => silos[0].RunToolAsync("members"),
            members => silos.All(silo => members.Contains(silo.Address, StringComparison.Ordinal)));
    }

    /// <summary>Starts a new cluster as an installer does, which does not wait for the silos before it runs the tool.</summary>
    public static async Task InitializeAsync(this ShopServer[] silos, Release release)
    {
        await silos.LaunchAsync(release);
        await silos[0].RunToolAsync("table", "init");
        await silos.WaitForHealthAsync();
    }

    public static async Task<ShopServer[]> InitializeWithRemindersAsync(this ShopSite site, Release release)
    {
        await site.OpenPortAndDistributeKeyAsync();
        var silos = await site.AddServersAsync(3);
        await silos.InitializeAsync(release);
        await silos[0].ExpectAsync(Verb.RegisterReminders, ShopProtocol.Grains);
        return silos;
    }
}
