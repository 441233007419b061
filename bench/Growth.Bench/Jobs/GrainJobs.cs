using Microsoft.Extensions.DependencyInjection;
using Orleans.Storage;
using static Growth.Bench.Job;

namespace Growth.Bench.Jobs;

/// <summary>What Orleans keeps in the store.</summary>
internal static class GrainJobs
{
    private static readonly Way[] OfSilos = [Way.Silo, Way.Beside];

    public static IEnumerable<Job> All =>
    [
        new("register N reminders, and read them all", 900, Need.Linear, OfSilos, RemindAsync),
        new("save and read a state of N records 20 times", 450, Need.Linear, OfSilos, SaveAsync) { MaxSize = 900 },
    ];

    private static async Task<Cost> RemindAsync(Site site, int size)
    {
        var table = site.Calling.GetRequiredService<IReminderTable>();
        var start = DateTime.UtcNow.AddDays(1);
        var cost = await Cost.OfAsync(async () =>
        {
            await ManyAsync(size, i => table.UpsertRow(
                new ReminderEntry { GrainId = GrainId.Create("order", $"{i}"), ReminderName = "check", StartAt = start, Period = TimeSpan.FromDays(1) },
                CancellationToken.None));
            await table.ReadRows(0, 0, CancellationToken.None);
        });
        var rows = (await table.ReadRows(0, 0, CancellationToken.None)).Reminders;
        await ManyAsync(rows.Count, i => table.RemoveRow(rows[i].GrainId, rows[i].ReminderName, rows[i].ETag!, CancellationToken.None));
        return cost;
    }

    private static Task<Cost> SaveAsync(Site site, int size)
    {
        var storage = site.Calling.GetRequiredKeyedService<IGrainStorage>(Site.Storage);
        var grain = GrainId.Create("order", site.NewName());
        var state = new GrainState<Order>(new([.. Enumerable.Range(0, size).Select(static i => new Line($"item {i}", i))]));
        return Cost.OfAsync(() => RepeatAsync(20, async _ =>
        {
            await storage.WriteStateAsync("state", grain, state, CancellationToken.None);
            await storage.ReadStateAsync("state", grain, state, CancellationToken.None);
        }));
    }
}
