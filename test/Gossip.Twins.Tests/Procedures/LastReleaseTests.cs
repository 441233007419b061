using Gossip.Tests;
using Gossip.Tests.Compatibility;
using Xunit;

namespace Gossip.Twins.Tests.Procedures;

/// <summary>A cluster of the last release is updated in a rollout, and rolled back.</summary>
[Long]
public sealed class LastReleaseTests
{
    [Theory(Explicit = true)]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task Rollout_and_rollback_keep_every_write(bool hasNever, bool hasMinVoters)
    {
        await using var site = await ShopSite.CreateAsync(hasNever, hasMinVoters);
        await site.OpenPortAndDistributeKeyAsync();
        var silos = await site.AddServersAsync(3);
        var updated = Release.WithoutDatabase(ChosenIn.Configuration);
        updated = hasNever ? updated.WithNever() : updated;
        updated = hasMinVoters ? updated.WithMinVoters() : updated;
        var released = updated with { Program = await ReleasedSource.BuildAsync(ReleasedSource.Last, "Gossip.SiloProgram") };
        await silos.InitializeAsync(released);
        await silos[0].ExpectAsync(Verb.RegisterReminders, ShopProtocol.Grains);
        var writes = 0;

        foreach (var release in new[] { updated, released })
        {
            foreach (var silo in silos)
            {
                await silo.StopAsync();
                await silos.First(other => other != silo).ExpectAsync(Verb.Increment, ++writes);
                await silo.StartAsync(release);
                await silos.WaitForHealthAsync();
                await silo.ExpectAsync(Verb.Increment, ++writes);
            }

            await silos.StopAsync();
            await silos.StartAsync(release);
            await silos[0].ExpectAsync(Verb.Increment, ++writes);
            await silos[0].ExpectAsync(Verb.CountReminders, ShopProtocol.Grains);
        }
    }
}
