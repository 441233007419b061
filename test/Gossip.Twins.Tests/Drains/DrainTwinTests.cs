using Gossip.Tests;
using Gossip.Twins.Tests.Procedures;
using Xunit;

namespace Gossip.Twins.Tests;

/// <summary>Tests that a rollout with <c>DrainOnStop</c> leaves the same data in Redis as one of plain Orleans.</summary>
[Long]
public sealed class DrainTwinTests(ITestOutputHelper output)
{
    /// <summary>
    /// In Orleans itself, a call can activate a grain before the old activation has saved, or make it migrate at a stop. That harms a few busy ledgers of
    /// a kind in either twin. A wrong migration harms up to three quarters, and the idle ledgers show it too.
    /// </summary>
    private const int ChanceLosses = LedgerKey.PerKind / 4;

    private static readonly Release Plain = new Release(ChosenIn.Code).Choose(Call.RedisClustering).Choose(Call.RedisStorage);
    private static readonly Release Draining = Plain.Add(Call.AddGossip).Add(Call.GossipPlacement).Set("Placement:DrainOnStop", "true")
        .Set("Placement:DrainOnStopTimeout", "00:00:15"); // on a busy machine, no grain moves within the default of 3 s

    [Fact]
    public async Task Rollout_with_a_drain_stores_what_the_control_stores()
    {
        await using var ourSite = await ShopSite.CreateAsync("ours");
        await using var controlSite = await ShopSite.CreateAsync("control");

        var results = await Task.WhenAll(LedgerRollout.PlayAsync(ourSite, Draining), LedgerRollout.PlayAsync(controlSite, Plain));

        var ours = results[0];
        var control = results[1];
        List<string?> findings = [];
        foreach (var kind in Enum.GetValues<LedgerKind>())
        {
            findings.Add(CompareIdle(kind, ours, control));
            findings.Add(CompareBusy(kind, ours, control));
            findings.Add(CheckMigrations(kind, ours));
        }

        Assert.True(findings.TrueForAll(static finding => finding is null), string.Join('\n', findings.OfType<string>()));
    }

    private static LedgerKey[] KeysOf(LedgerKind kind, LedgerLoad load) => [.. LedgerKey.AllOf(load).Where(key => key.Kind == kind)];

    /// <summary>Orleans' own faults need a call during a stop or a start. So a single idle ledger that differs is evidence.</summary>
    private static string? CompareIdle(LedgerKind kind, LedgerResult ours, LedgerResult control)
    {
        var keys = KeysOf(kind, LedgerLoad.Idle);
        if (Array.Find(keys, key => control.StoredCallsOf(key) != LedgerRollout.IdleCalls) is { } broken)
        {
            return $"{kind}: the control has not stored each call of {broken} once, so this run shows nothing: {control.RowsOf(broken)}";
        }

        return Array.FindAll(keys, key => ours.RowsOf(key) != control.RowsOf(key)) is [var first, ..] different
            ? $"{kind}: {different.Length} idle ledgers differ, such as {first}. Ours: {ours.RowsOf(first)}. Control: {control.RowsOf(first)}."
            : null;
    }

    private string? CompareBusy(LedgerKind kind, LedgerResult ours, LedgerResult control)
    {
        var keys = KeysOf(kind, LedgerLoad.Busy);
        var ourLosses = keys.Count(ours.HasLostWrite);
        var controlLosses = keys.Count(control.HasLostWrite);
        var calls = keys.Sum(ours.ConfirmedCallsOf);
        var summary = $"{kind}: {ourLosses} busy ledgers have lost a write, and {controlLosses} in the control. {calls} of our calls have succeeded.";
        output.WriteLine(summary);
        return calls > 0 && ourLosses <= controlLosses + ChanceLosses ? null : summary;
    }

    /// <summary>Without this check, a drain that does nothing would pass.</summary>
    private string? CheckMigrations(LedgerKind kind, LedgerResult ours)
    {
        var migrated = KeysOf(kind, LedgerLoad.Idle).Count(ours.HasMigrated);
        var summary = $"{kind}: {migrated} idle ledgers have migrated.";
        output.WriteLine(summary);
        var isRight = kind is LedgerKind.Plain or LedgerKind.Asking ? migrated > 0 : migrated == 0;
        return isRight ? null : summary;
    }
}
