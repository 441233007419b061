using Gossip.Tests.Wire;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using StackExchange.Redis;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Moves reminders from Redis to the silos and back, as the manual says.</summary>
[Real]
public sealed class ReminderCopyTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Reminders_move_both_ways_and_removed_ones_stay_removed()
    {
        await using var cluster = new DatabaseCluster(Database.Redis);
        var onRedis = await cluster.AddSiloAsync(silo => UseRedis(UseGossip(silo)));
        foreach (var i in Enumerable.Range(1, 50))
        {
            var reminder = new ReminderEntry { GrainId = GrainId.Create("cart", $"{i}"), ReminderName = "expire", StartAt = DateTime.UtcNow.AddDays(i), Period = TimeSpan.FromHours(i) };
            await onRedis.Get<IReminderTable>().UpsertRow(reminder, Token);
        }

        Assert.Equal(50, await CopyRemindersAsync(onRedis.Services));
        var onGossip = await cluster.AddSiloAsync(silo => UseGossip(UseRedis(silo)));
        var table = Assert.IsType<GossipReminderTable>(onGossip.Get<IReminderTable>());
        Assert.IsNotType<GossipReminderTable>(onRedis.Get<IReminderTable>());
        Assert.Equal(await ListAsync(onRedis), await ListAsync(onGossip));

        var removed = (await table.ReadRows(0, 0, Token)).Reminders[0];
        Assert.True(await table.RemoveRow(removed.GrainId, removed.ReminderName, removed.ETag!, Token));
        Assert.Equal(49, await CopyRemindersAsync(onGossip.Services));
        Assert.Equal(await ListAsync(onGossip), await ListAsync(onRedis));

        ISiloBuilder UseRedis(ISiloBuilder silo) => silo.UseRedisReminderService(options => options.ConfigurationOptions = ConfigurationOptions.Parse(cluster.Database.Connection));
    }

    [Fact]
    public void Manual_shows_the_tested_method()
    {
        var shown = RepositoryFile.Read("docs", "orleans", "keep-your-table.md").Split("static async Task<int>")[1].Split("```")[0];
        var tested = RepositoryFile.Read("test", "Orleans.Clustering.Gossip.Tests", "Beside", "ReminderCopyTests.cs");

        Assert.Contains(string.Concat(shown.Split()), string.Concat(tested.Split()), StringComparison.Ordinal);
    }

    private static ISiloBuilder UseGossip(ISiloBuilder silo) => silo.UseGossipReminders(static options => options.AcceptLoss = true)
        .AddGossip(static options => (options.Profile, options.Table!.InitialNodes, options.Table.OperationTimeout) = (global::Gossip.GossipProfile.Lan, 1, TimeSpan.FromMinutes(2)));

    private static async Task<string[]> ListAsync(IHost silo) =>
    [
        .. (await silo.Get<IReminderTable>().ReadRows(0, 0, Token)).Reminders
            .Select(static row => $"{row.GrainId} {row.ReminderName} {row.StartAt:O} {row.Period}").Order(StringComparer.Ordinal),
    ];

    private static async Task<int> CopyRemindersAsync(IServiceProvider services)
    {
        var tables = services.GetServices<IReminderTable>().ToList();
        var (from, to) = (tables[^1], tables[^2]);   // Orleans uses the last one
        await to.StartAsync(CancellationToken.None);

        // Leftovers of an earlier copy would bring removed reminders back.
        foreach (var old in (await to.ReadRows(0, 0)).Reminders)
        {
            await to.RemoveRow(old.GrainId, old.ReminderName, old.ETag!);
        }

        var reminders = (await from.ReadRows(0, 0)).Reminders;   // the whole ring
        foreach (var reminder in reminders)
        {
            await to.UpsertRow(reminder);
        }

        return reminders.Count;
    }
}
