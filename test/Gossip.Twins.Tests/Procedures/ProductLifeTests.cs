using Gossip.Tests;
using Xunit;

namespace Gossip.Twins.Tests.Procedures;

/// <summary>A product that customers install has one configuration, that of clustering.md. Only the ports of a machine's further programs differ.</summary>
[Long]
public sealed class ProductLifeTests
{
    private readonly Release _release = Release.WithoutDatabase(ChosenIn.Configuration);
    private int _writes;

    [Fact(Explicit = true)]
    public async Task One_configuration_loses_no_write_from_one_machine_to_three_and_back()
    {
        await using var site = await ShopSite.CreateAsync();
        await site.OpenPortAndDistributeKeyAsync();
        var machines = await site.AddServersAsync(3);
        ShopServer[] first = [machines[0], await site.AddProgramAsync(machines[0], 1), await site.AddProgramAsync(machines[0], 2)];
        var others = machines[1..];
        ShopServer[] all = [.. first, .. others];

        // One machine with three programs
        await first.InitializeAsync(_release);
        await first[0].ExpectAsync(Verb.RegisterReminders, ShopProtocol.Grains);
        await ExpectAllWritesAsync(first);
        await WaitForToleranceAsync(first[0], machines: 0);

        // Three machines
        await others.LaunchAsync(_release);
        await ExpectAllWritesAsync(all);
        await WaitForToleranceAsync(others[0], machines: 1);

        // The first machine is lost
        await first.LoseAsync();
        await others[0].ExpectAsync(Verb.Increment, ++_writes);

        // Its replacement
        await Task.WhenAll(first.Select(static program => program.ReplaceMachineAsync()));
        await first.LaunchAsync(_release);
        await ExpectAllWritesAsync(all);
        await WaitForToleranceAsync(first[0], machines: 1);

        // A restore, after the loss of all disks
        await first[0].RunToolAsync("store", "export", "shop.backup");
        await all.CrashAsync();
        Array.ForEach(all, static program => program.MoveDataAway());
        await all.InitializeAsync(_release);
        await first[0].RunToolAsync("store", "import", "shop.backup");
        await ExpectAllWritesAsync(all);

        // One machine again, also after its reboot
        await others.StopAsync();
        await ExpectAllWritesAsync(first);
        await first.StopAsync();
        await first.LaunchAsync(_release);
        await ExpectAllWritesAsync(first);
        await first.WaitForRemindersAsync();
    }

    private static Task<string> WaitForToleranceAsync(ShopServer server, int machines) => Polling.UntilAsync(
        "the spread of the voters",
        () => server.RunToolAsync("table", "status"),
        status => status.Contains($"Machines that may fail: {machines}.", StringComparison.Ordinal));

    /// <summary>Waits until the programs are Healthy. The counter then shows that no write is missing.</summary>
    private async Task ExpectAllWritesAsync(ShopServer[] programs)
    {
        await programs.WaitForHealthAsync();
        foreach (var program in programs)
        {
            await program.ExpectAsync(Verb.Increment, ++_writes);
        }

        await programs[0].ExpectAsync(Verb.CountReminders, ShopProtocol.Grains);
    }
}
