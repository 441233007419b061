using System.Globalization;
using Gossip.Tests;
using Xunit;

namespace Gossip.Twins.Tests.Procedures;

[Long]
public sealed class DataDirectoriesPageTests
{
    private const string Page = "data-directories.md";
    private const string Suggestion = "set Table:Founding to Never";
    private const string Warning = "may lack writes";

    [Theory(Explicit = true)]
    [InlineData(ChosenIn.Code, false)]
    [InlineData(ChosenIn.Configuration, false)]
    [InlineData(ChosenIn.Code, true)]
    public async Task Cluster_that_gets_Never_later_waits_for_its_volumes_or_for_a_recovery(ChosenIn chosen, bool keepsRedis)
    {
        await using var site = await ShopSite.CreateAsync(chosen, keepsRedis);
        var release = Release.WithoutDatabase(chosen);
        if (keepsRedis)
        {
            await site.StartRedisAsync();
            release = new Release(chosen).Choose(Call.RedisClustering).Add(Call.AddGossip).WithStore().Choose(Call.GossipReminders);
        }

        var silos = await site.StartWithRemindersAsync(release);
        Assert.Contains(Suggestion, await silos[0].RunToolAsync("doctor"), StringComparison.Ordinal);

        release = release.WithNever();
        await silos.RollOutAsync(release);

        Assert.DoesNotContain(Suggestion, await silos[0].RunToolAsync("doctor"), StringComparison.Ordinal);

        var struck = await UnmountBesideLaggingSiloAsync(silos, release);
        await struck[0].Process.WhenAsync(struck[0].DataDirectory + "'.");
        await struck.CrashAsync();
        Array.ForEach(struck, static silo => silo.Mount());
        await struck.LaunchAsync(release);
        await silos.WaitForHealthAsync();
        await silos[2].ExpectAsync(Verb.Increment, 2);

        await struck.CrashAsync();
        Array.ForEach(struck, static silo => silo.MoveDataAway());
        await struck.LaunchAsync(release);
        await WaitForHealthTextAsync(silos[2], "volumes are mounted");
        await silos[2].RunToolAsync("table", "recover", "--yes");
        await silos.WaitForHealthAsync();
        await silos[0].ExpectAsync(Verb.Increment, 3);
        await silos[0].ExpectAsync(Verb.CountReminders, ShopProtocol.Grains);
    }

    [Theory(Explicit = true)]
    [InlineData(ChosenIn.Code)]
    [InlineData(ChosenIn.Configuration)]
    [Follows(Page, "After a recovery", 3)]
    public async Task Missing_write_is_imported_and_the_warning_acknowledged(ChosenIn chosen)
    {
        await using var site = await ShopSite.CreateAsync(chosen);
        var release = Release.WithoutDatabase(chosen);
        var silos = await site.StartWithRemindersAsync(release);
        var struck = await UnmountBesideLaggingSiloAsync(silos, release);
        await Task.WhenAll(silos.Select(static silo => WaitForHealthTextAsync(silo, Warning)));
        Assert.Contains(Warning, await silos[2].RunToolAsync("doctor"), StringComparison.Ordinal);

        // Step 1
        foreach (var silo in struck)
        {
            await silo.StopAsync();
            silo.Mount();
            await silo.LaunchAsync(release);
            await WaitForHealthTextAsync(silo, Warning);
        }

        // Step 2
        await silos[0].RunToolAsync(
            "store",
            "import",
            Directory.GetFiles(Path.Combine(silos[0].DataDirectory, "coordination"), "superseded-*.backup").Single());

        // Step 3
        Assert.Contains("warning was cleared: 3", await silos[2].RunToolAsync("table", "acknowledge"), StringComparison.Ordinal);

        await silos.WaitForHealthAsync();
        await silos[2].ExpectAsync(Verb.Increment, 2);
    }

    [Theory(Explicit = true)]
    [InlineData(ChosenIn.Code, 1)]
    [InlineData(ChosenIn.Configuration, 2)]
    [Follows(Page, "A directory is outdated", 4)]
    public async Task Marked_directories_vote_again(ChosenIn chosen, int markedCount)
    {
        await using var site = await ShopSite.CreateAsync(chosen);
        var release = Release.WithoutDatabase(chosen);
        var silos = await site.StartWithRemindersAsync(release);
        var marked = silos[..markedCount];
        var others = silos[markedCount..];
        var copies = await site.AddServersAsync(markedCount);
        foreach (var (old, copy) in marked.Zip(copies))
        {
            await old.CrashAsync();
            await old.CopyDataToAsync(copy);
            await copy.StartAsync(release);
            await old.LaunchAsync(release);
            await old.Process.WaitForExitAsync();
            Assert.Contains("marked as outdated", old.Process.Output, StringComparison.Ordinal);
        }

        await others[0].ExpectAsync(Verb.Increment, 1);

        // Step 1
        await copies.LoseAsync();

        // Step 2
        await others.StopAsync();

        // Step 3
        Array.ForEach(marked, static silo => File.WriteAllText(Path.Combine(silo.DataDirectory, "use-anyway"), ""));

        // Step 4
        await silos.StartAsync(release);

        await silos.ExpectAsync(Verb.CountReminders, ShopProtocol.Grains);
        var visits = int.Parse(await marked[0].AskAsync(Verb.Increment), CultureInfo.InvariantCulture);
        await others[0].ExpectAsync(Verb.Increment, visits + 1);
        await silos.RollOutAsync(release);
        await marked[0].ExpectAsync(Verb.Increment, visits + 2);
    }

    /// <summary>The third silo misses a write. After a power cut, the other two boot without their volumes.</summary>
    private static async Task<ShopServer[]> UnmountBesideLaggingSiloAsync(ShopServer[] silos, Release release)
    {
        var struck = silos[..2];
        await silos[2].CrashAsync();
        await silos[0].ExpectAsync(Verb.Increment, 1);
        await struck.CrashAsync();
        Array.ForEach(struck, static silo => silo.Unmount());
        await silos[2].LaunchAsync(release);
        await silos[2].Process.WhenAsync("voters must answer");
        await struck.LaunchAsync(release);
        return struck;
    }

    private static Task<string> WaitForHealthTextAsync(ShopServer silo, string text) =>
        Polling.UntilAsync(text, () => silo.AskAsync(Verb.Ready), health => health.Contains(text, StringComparison.Ordinal));
}
