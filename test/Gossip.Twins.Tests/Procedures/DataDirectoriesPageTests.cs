using System.Globalization;
using Gossip.Tests;
using Xunit;

namespace Gossip.Twins.Tests.Procedures;

[Long]
public sealed class DataDirectoriesPageTests
{
    private const string Page = "recovery.md";

    [Theory(Explicit = true)]
    [InlineData(ChosenIn.Code, false)]
    [InlineData(ChosenIn.Configuration, false)]
    [InlineData(ChosenIn.Code, true)]
    public async Task Cluster_waits_for_its_volumes_or_for_a_recovery(ChosenIn chosen, bool keepsRedis)
    {
        await using var site = await ShopSite.CreateAsync(chosen, keepsRedis);
        var release = Release.WithoutDatabase(chosen);
        if (keepsRedis)
        {
            await site.StartRedisAsync();
            release = new Release(chosen).Choose(Call.RedisClustering).Add(Call.AddGossip).WithStore().Choose(Call.GossipReminders);
        }

        var silos = await site.InitializeWithRemindersAsync(release);
        var struck = await UnmountBesideLaggingSiloAsync(silos, release);
        await struck[0].Process.WhenAsync(struck[0].DataDirectory + "'.");
        await struck.CrashAsync();
        Array.ForEach(struck, static silo => silo.Mount());
        await struck.LaunchAsync(release);
        await silos.WaitForHealthAsync();

        // A silo that is still healthy after the 10 s that a voter may lag has each write from before them.
        await Task.Delay(TimeSpan.FromSeconds(12), TestContext.Current.CancellationToken);
        await silos.WaitForHealthAsync();
        await struck.CrashAsync();
        Array.ForEach(struck, static silo => silo.MoveDataAway());
        await struck.LaunchAsync(release);
        await WaitForHealthTextAsync(silos[2], "volumes are mounted");
        await silos[2].RunToolAsync("table", "recover", "--yes");
        await silos.WaitForHealthAsync();
        await silos[0].ExpectAsync(Verb.Increment, 2);
        await silos[0].ExpectAsync(Verb.CountReminders, ShopProtocol.Grains);
    }

    [Fact(Explicit = true)]
    public async Task Write_that_a_recovery_has_lost_is_imported_from_a_disk_that_turns_up()
    {
        await using var site = await ShopSite.CreateAsync();
        var release = Release.WithoutDatabase(ChosenIn.Configuration);
        var silos = await site.InitializeWithRemindersAsync(release);
        var struck = await UnmountBesideLaggingSiloAsync(silos, release);
        await silos[2].Process.WhenAsync("volumes are mounted");
        await silos[2].RunToolAsync("table", "recover", "--yes");
        await silos.WaitForHealthAsync();

        foreach (var silo in struck)
        {
            await silo.StopAsync();
            silo.Mount();
            await silo.LaunchAsync(release);
            await silos.WaitForHealthAsync();
        }

        var copy = Directory.GetFiles(Path.Combine(silos[0].DataDirectory, "coordination"), "superseded-*.backup").Single();
        await silos[0].RunToolAsync("store", "import", copy);
        await silos[2].ExpectAsync(Verb.Increment, 2);
    }

    [Fact(Explicit = true)]
    [Follows(Page, "Forbidding a single disk", 3)]
    public async Task Last_silo_writes_alone_after_a_voter_is_removed()
    {
        await using var site = await ShopSite.CreateAsync();
        var silos = await site.InitializeWithRemindersAsync(Release.WithoutDatabase(ChosenIn.Configuration).WithMinVoters());

        // Step 1
        await silos[2].StopAsync();

        // Step 2
        await silos[0].RunToolAsync("table", "remove", $"{silos[2].HostName}:{TwinCluster.GossipPort}");

        // Step 3
        await silos[1].StopAsync();

        await silos[0].ExpectAsync(Verb.Increment, 1);
        await silos[0].ExpectAsync(Verb.CountReminders, ShopProtocol.Grains);
        Assert.Matches("^Degraded .*Table.MinVoters", await silos[0].AskAsync(Verb.Ready));
    }

    [Theory(Explicit = true)]
    [InlineData(ChosenIn.Code, 1)]
    [InlineData(ChosenIn.Configuration, 2)]
    [Follows(Page, "A directory is outdated", 4)]
    public async Task Marked_directories_vote_again(ChosenIn chosen, int markedCount)
    {
        await using var site = await ShopSite.CreateAsync(chosen);
        var release = Release.WithoutDatabase(chosen);
        var silos = await site.InitializeWithRemindersAsync(release);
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
