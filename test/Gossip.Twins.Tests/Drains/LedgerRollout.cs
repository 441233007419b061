using System.Text.Json;
using Gossip.Twins.Tests.Procedures;

namespace Gossip.Twins.Tests;

/// <summary>Replaces three silos that call the busy ledgers. Each idle ledger gets one call before that, and one afterwards.</summary>
internal static class LedgerRollout
{
    public const int IdleCalls = 2;

    public static async Task<LedgerResult> PlayAsync(ShopSite site, Release release)
    {
        var silos = await StartAsync(site, release);
        await silos[0].ExpectAsync(Verb.CallIdleLedgers, ShopProtocol.Done);
        await silos.ExpectAsync(Verb.StartLedgerCalls, ShopProtocol.Done);

        // Each silo has printed its activations before that answer.
        Array.ForEach(silos, static silo => silo.Activations.Clear());
        List<string> confirmed = [];
        foreach (var silo in silos)
        {
            confirmed.AddRange(await StopCallsAsync(silo));
            await new[] { silo }.ReplaceAsync(release);
            await silo.ExpectAsync(Verb.StartLedgerCalls, ShopProtocol.Done);
        }

        await silos.WaitForHealthAsync();
        foreach (var silo in silos)
        {
            confirmed.AddRange(await StopCallsAsync(silo));
        }

        var activated = silos.SelectMany(static silo => silo.Activations).ToHashSet();

        // A state that has arrived damaged reaches the database only with its next write.
        await silos[0].ExpectAsync(Verb.CallIdleLedgers, ShopProtocol.Done);

        // Some kinds save only now.
        foreach (var silo in silos)
        {
            await silo.StopAsync();
        }

        var states = await site.ReadStatesAsync();
        return new LedgerResult(states.ToLookup(static state => state.GrainKey), confirmed.CountBy(static key => key).ToDictionary(), activated);
    }

    private static async Task<ShopServer[]> StartAsync(ShopSite site, Release release)
    {
        await site.OpenPortAndDistributeKeyAsync();
        await site.StartRedisAsync();
        var silos = await site.AddServersAsync(3);
        await silos.StartAsync(release);
        return silos;
    }

    private static async Task<string[]> StopCallsAsync(ShopServer silo) => JsonSerializer.Deserialize<string[]>(await silo.AskAsync(Verb.StopLedgerCalls))!;
}
