using Gossip;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using StackExchange.Redis;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>The rules of a copy. One voter is enough for them; <see cref="StoreStartTests"/> has three.</summary>
[Real]
public sealed class ReminderCopyTests : IAsyncDisposable
{
    private readonly DatabaseCluster _cluster = new(Database.Redis);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Reminders_move_both_ways_and_removed_ones_stay_removed()
    {
        var onRedis = await _cluster.AddSiloAsync(silo => UseRedis(AddStore(silo)));
        await RemindAsync(onRedis, 1, 50);
        var copy = await PlanInAsync(onRedis);
        Assert.Equal("Copy 50 reminders from Database to GossipStore: add 50, replace 0 and remove 0 there.", copy.ToString());
        Assert.Equal(50, (await PlanInAsync(onRedis)).ToAdd);

        await copy.RunAsync(cancellationToken: Token);
        var onGossip = await _cluster.AddSiloAsync(silo => UseGossip(UseRedis(silo)));
        var table = Assert.IsType<GossipReminderTable>(onGossip.Get<IReminderTable>());
        Assert.Equal(await ListAsync(onRedis), await ListAsync(onGossip));

        await onGossip.UntilHealthAsync(HealthStatus.Healthy);
        await _cluster.StopAsync(onRedis);
        var rows = (await table.ReadRows(0, 0, Token)).Reminders;
        Assert.True(await table.RemoveRow(rows[0].GrainId, rows[0].ReminderName, rows[0].ETag!, Token));
        rows[1].Period = TimeSpan.FromDays(99);
        await table.UpsertRow(rows[1], Token);
        await Awaiting.UntilAsync(async () => !(await PlanOutAsync(onGossip)).IsTargetInUse);
        var back = await PlanOutAsync(onGossip);
        Assert.Equal((49, 0, 1, 1), (back.Count, back.ToAdd, back.ToReplace, back.ToRemove));

        await Assert.ThrowsAsync<GossipClusteringException>(() => back.RunAsync(cancellationToken: Token));
        Assert.Equal(back.ToString(), (await PlanOutAsync(onGossip)).ToString());
        await back.RunAsync(mayRemove: 1, Token);
        Assert.Equal(await ListAsync(onGossip), await ListAsync(await _cluster.AddSiloAsync(silo => UseRedis(silo))));
    }

    [Fact]
    public async Task Silo_that_replaces_a_configured_provider_says_so_and_no_copy_loses_a_reminder()
    {
        var onRedis = await AddConfiguredAsync(static silo => AddStore(silo));
        await onRedis.UntilHealthAsync(HealthStatus.Healthy); // more than InitialNodes silos create no store
        await RemindAsync(onRedis, 1, 20);
        Assert.DoesNotContain(_cluster.Warnings.Lines, static line => line.Contains("replaces", StringComparison.Ordinal));
        var onGossip = await AddConfiguredAsync(static silo => UseGossip(silo));
        Assert.Contains(_cluster.Warnings.Lines, static line => line.Contains("UseGossipReminders() replaces the provider Redis", StringComparison.Ordinal));

        var refusal = await Assert.ThrowsAsync<GossipClusteringException>(() => PlanOutAsync(onGossip));
        Assert.Contains("The source GossipStore has no reminders, but the target Database has 20", refusal.Message, StringComparison.Ordinal);

        // Each silo copies to the table that the other one uses.
        await RemindAsync(onGossip, 21, 3);
        await Awaiting.UntilAsync(async () => (await PlanInAsync(onRedis)).IsTargetInUse);
        Assert.Equal(0, (await PlanOutAsync(onGossip)).ToRemove);
        await (await PlanInAsync(onRedis)).RunAsync(cancellationToken: Token);

        Assert.Equal(23, (await ListAsync(onGossip)).Length);
        Assert.Equal(20, (await ListAsync(onRedis)).Length);
    }

    [Fact]
    public async Task Run_does_nothing_that_its_plan_has_not_said()
    {
        var silo = await _cluster.AddSiloAsync(silo => UseRedis(AddStore(silo)));
        await RemindAsync(silo, 1, 2);
        var copy = await PlanInAsync(silo);
        await RemindAsync(silo, 3, 1);

        await Assert.ThrowsAsync<GossipClusteringException>(() => copy.RunAsync(cancellationToken: Token));

        Assert.Equal(3, (await PlanInAsync(silo)).ToAdd);
    }

    [Fact]
    public async Task Silo_that_does_not_announce_its_provider_may_use_the_target()
    {
        var silo = await _cluster.AddSiloAsync(silo => UseRedis(AddStore(silo)));
        Assert.False((await PlanInAsync(silo)).IsTargetInUse);

        await _cluster.AddSiloAsync(static silo => AddStore(silo));
        await silo.UntilHealthAsync(HealthStatus.Healthy, "Members present: 2");

        await Awaiting.UntilAsync(async () => (await PlanInAsync(silo)).IsTargetInUse);
    }

    [Fact]
    public async Task Plan_does_not_wait_for_a_store_without_a_majority()
    {
        var isVoter = true;
        await using var cluster = await SiloCluster.StartAsync(1, static silo => silo.UseInMemoryReminderService(), options =>
        {
            options.InitializationTimeout = TimeSpan.FromMinutes(4);
            options.Table!.Founding = isVoter ? TableFounding.Single : TableFounding.Never;
            options.Table.Votes = isVoter;
        });
        var voter = cluster.Test.Silos[0];
        isVoter = false;
        var silo = cluster.Test.GetSiloServiceProvider((await cluster.Test.StartAdditionalSiloAsync()).SiloAddress);
        await cluster.Test.KillSiloAsync(voter, Token);

        await Assert.ThrowsAsync<ReminderException>(() => GossipReminderCopy.PlanAsync(silo, ReminderHome.GossipStore, ReminderHome.Database, Token).InTime());
    }

    [Fact]
    public async Task Plan_names_what_the_silo_lacks()
    {
        var silo = await _cluster.AddSiloAsync(static silo => silo.AddGossip());

        Assert.Contains(
            "no reminder provider", (await Assert.ThrowsAsync<GossipClusteringException>(() => PlanInAsync(silo))).Message, StringComparison.Ordinal);
        Assert.Contains(
            "the store is disabled", (await Assert.ThrowsAsync<GossipClusteringException>(() => PlanOutAsync(silo))).Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<ArgumentException>(() => GossipReminderCopy.PlanAsync(silo.Services, ReminderHome.Database, ReminderHome.Database, Token));
    }

    private static Task<GossipReminderCopy> PlanInAsync(IHost silo) =>
        GossipReminderCopy.PlanAsync(silo.Services, ReminderHome.Database, ReminderHome.GossipStore, Token);

    private static Task<GossipReminderCopy> PlanOutAsync(IHost silo) =>
        GossipReminderCopy.PlanAsync(silo.Services, ReminderHome.GossipStore, ReminderHome.Database, Token);

    private static ISiloBuilder AddStore(ISiloBuilder silo) => silo.AddGossip(static options =>
    {
        options.Profile = GossipProfile.Lan;
        options.StopTimeout = TimeSpan.FromMinutes(1);
        options.Table!.InitialNodes = 1;
        options.Table.OperationTimeout = TimeSpan.FromMinutes(2);
    });

    private static ISiloBuilder UseGossip(ISiloBuilder silo) => AddStore(silo).UseGossipReminders().AcceptLoss();

    private static async Task RemindAsync(IHost silo, int first, int count)
    {
        foreach (var i in Enumerable.Range(first, count))
        {
            var reminder = new ReminderEntry
            {
                GrainId = GrainId.Create("cart", $"{i}"),
                ReminderName = "expire",
                StartAt = DateTime.UtcNow.AddDays(i),
                Period = TimeSpan.FromHours(i),
            };
            await silo.Get<IReminderTable>().UpsertRow(reminder, Token);
        }
    }

    private static async Task<string[]> ListAsync(IHost silo) =>
    [
        .. (await silo.Get<IReminderTable>().ReadRows(0, 0, Token)).Reminders
            .Select(static row => $"{row.GrainId} {row.ReminderName} {row.StartAt:O} {row.Period}").Order(StringComparer.Ordinal),
    ];

    private ISiloBuilder UseRedis(ISiloBuilder silo) =>
        silo.UseRedisReminderService(options => options.ConfigurationOptions = ConfigurationOptions.Parse(_cluster.Database.Connection));

    private Task<IHost> AddConfiguredAsync(Action<ISiloBuilder> configure) => _cluster.AddAsync(builder =>
    {
        builder.Configuration["Orleans:Reminders:ProviderType"] = "Redis";
        builder.Configuration["Orleans:Reminders:ServiceKey"] = "redis";
        builder.Services.AddKeyedSingleton<IConnectionMultiplexer>("redis", (_, _) => ConnectionMultiplexer.Connect(_cluster.Database.Connection));
        _cluster.UseSilo(builder, configure);
    });
}
