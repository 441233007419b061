using System.Collections.Concurrent;
using System.Net;
using Gossip;
using Gossip.Tests.Transport;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Reminders of real silos that store them in the cluster itself, without a database.</summary>
[Real]
public sealed class ReminderTests
{
    private const int Grains = 20;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Reminder_fires_and_can_be_changed_and_unregistered()
    {
        await using var cluster = await SiloCluster.StartAsync(1, AddReminders, Alone);
        var alarms = await SetAlarmsAsync(cluster, 1);
        await AwaitAlarmsAsync(alarms);
        var alarm = cluster.Client.GetGrain<IAlarmGrain>(alarms[0]);
        Assert.Equal(["wake"], await alarm.NamesAsync());

        await alarm.StartAsync(TimeSpan.FromHours(1));
        var changed = Assert.Single((await cluster.Service<IReminderTable>(cluster.Test.Silos[0]).ReadRows(alarm.GetGrainId(), Token)).Reminders);
        Assert.Equal(("wake", TimeSpan.FromHours(1)), (changed.ReminderName, changed.Period));

        await alarm.StopAsync();

        Assert.Empty(await alarm.NamesAsync());
    }

    [Fact]
    public async Task Reminders_go_on_when_a_silo_dies_while_they_are_due()
    {
        await using var cluster = await SiloCluster.StartAsync(3, AddReminders);
        var alarms = await SetAlarmsAsync(cluster, Grains);

        await cluster.Test.KillSiloAsync(cluster.Test.Silos[2], Token);
        await cluster.AwaitActiveAsync(2);

        await AwaitAlarmsAsync(alarms);
    }

    [Fact]
    public async Task Reminders_fire_after_all_silos_were_stopped_and_started()
    {
        var folder = Directory.CreateTempSubdirectory("gossip-reminders-");
        try
        {
            await using var cluster = await SiloCluster.StartAsync(
                3,
                AddReminders,
                options => options.Table!.DataDirectory = Path.Combine(folder.FullName, $"{IPEndPoint.Parse(options.BindAddress!).Port}"));
            var alarms = await SetAlarmsAsync(cluster, Grains);
            await cluster.Test.StopAllSilosAsync(Token);

            await cluster.Test.StartAdditionalSilosAsync(3, startAdditionalSiloOnNewPort: false, Token);

            await AwaitAlarmsAsync(alarms);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    private static void AddReminders(ISiloBuilder silo) =>
        silo.UseGossipReminders().AcceptLoss()
            .Configure<ReminderOptions>(static options => options.MinimumReminderPeriod = AlarmGrain.Period);

    private static void Alone(GossipClusteringOptions options)
    {
        options.Seeds.Clear();
        options.Table!.Founding = TableFounding.Single;
    }

    private static async Task<List<Guid>> SetAlarmsAsync(SiloCluster cluster, int count)
    {
        var alarms = Enumerable.Range(0, count).Select(static _ => Guid.NewGuid()).ToList();
        await Task.WhenAll(alarms.Select(alarm => cluster.Client.GetGrain<IAlarmGrain>(alarm).StartAsync(AlarmGrain.Period)));
        return alarms;
    }

    /// <summary>Waits until each reminder has fired again.</summary>
    private static async Task AwaitAlarmsAsync(List<Guid> alarms)
    {
        alarms.ForEach(static alarm => AlarmGrain.Fired.TryRemove(alarm, out _));
        await Awaiting.UntilAsync(() => alarms.TrueForAll(AlarmGrain.Fired.ContainsKey));
    }
}

public interface IAlarmGrain : IGrainWithGuidKey
{
    Task StartAsync(TimeSpan period);

    Task StopAsync();

    Task<List<string>> NamesAsync();
}

public sealed class AlarmGrain : Grain, IAlarmGrain, IRemindable
{
    private const string Name = "wake";

    public static TimeSpan Period { get; } = TimeSpan.FromSeconds(1);

    public static ConcurrentDictionary<Guid, bool> Fired { get; } = [];

    public Task StartAsync(TimeSpan period) => this.RegisterOrUpdateReminder(Name, period, period);

    public async Task StopAsync() => await this.UnregisterReminder((await this.GetReminder(Name))!);

    public async Task<List<string>> NamesAsync() => [.. (await this.GetReminders()).Select(static reminder => reminder.ReminderName)];

    public Task ReceiveReminder(string reminderName, TickStatus status)
    {
        Fired[this.GetPrimaryKey()] = true;
        return Task.CompletedTask;
    }
}
