using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Orleans.LeaseProviders;
using Orleans.Storage;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Three voters that find each other only through the table of a database.</summary>
[Real]
public sealed class StoreStartTests : IAsyncDisposable
{
    private readonly DatabaseCluster _cluster = new(Database.Redis);
    private readonly string _root = Directory.CreateTempSubdirectory("gossip-start-").FullName;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        await _cluster.DisposeAsync();
        Directory.Delete(_root, recursive: true);
    }

    [Fact]
    public async Task Silos_start_cold_although_their_startup_tasks_use_reminders_storage_leases_and_the_store()
    {
        var silos = await Task.WhenAll(Enumerable.Range(0, 3).Select(number => _cluster.AddSiloAsync(silo =>
            AddStore(silo, number).UseGossipReminders().UseGossipLeases().AddGossipGrainStorage("small").AddStartupTask(UseAllAsync))));

        Assert.Equal(3, (await silos[0].Get<IReminderTable>().ReadRows(0, 0, Token)).Reminders.Count);
        Assert.Equal(4, await silos[0].Get<IGossipStore>().IncrementAsync("starts", cancellationToken: Token));
        Assert.False(HasWarned("before this silo joined"));

        static async Task UseAllAsync(IServiceProvider services, CancellationToken token)
        {
            var grain = GrainId.Create("cart", $"{await services.GetRequiredService<IGossipStore>().IncrementAsync("starts", cancellationToken: token)}");
            var reminder = new ReminderEntry { GrainId = grain, ReminderName = "expire", StartAt = DateTime.UtcNow.AddDays(1), Period = TimeSpan.FromDays(1) };
            await services.GetRequiredService<IReminderTable>().UpsertRow(reminder, token);
            await services.GetRequiredKeyedService<IGrainStorage>("small").WriteStateAsync("state", grain, new GrainState<string>("tea"), token);
            var leases = await services.GetRequiredService<ILeaseProvider>().Acquire("queues", [new LeaseRequest($"{grain}", TimeSpan.FromMinutes(1))]);
            Assert.Equal(ResponseCode.OK, leases[0].StatusCode);
        }
    }

    [Fact]
    public async Task Silos_with_reminders_can_start_one_after_the_other()
    {
        var first = await AddAsync(0);
        await first.UntilHealthAsync(HealthStatus.Degraded);
        Assert.True(HasWarned("is starting while the store is unavailable"));

        await AddAsync(1);
        await AddAsync(2);

        await first.UntilHealthAsync(HealthStatus.Healthy);
        Assert.Empty((await first.Get<IReminderTable>().ReadRows(0, 0, Token)).Reminders);

        Task<IHost> AddAsync(int number) => _cluster.AddSiloAsync(silo =>
            AddStore(silo, number).UseGossipReminders().AddGossip(static options => options.InitializationTimeout = TimeSpan.FromSeconds(18)));
    }

    [Fact]
    public async Task Read_of_a_range_of_reminders_outlasts_a_timeout_of_the_store()
    {
        var grain = GrainId.Create("cart", "7");
        var voter = await AddVoterAsync();
        await voter.Get<IReminderTable>()
            .UpsertRow(new() { GrainId = grain, ReminderName = "expire", StartAt = DateTime.UtcNow.AddDays(1), Period = TimeSpan.FromDays(1) }, Token);
        var reader = await _cluster.AddSiloAsync(static silo => silo.UseGossipReminders().AddGossip(static options =>
            (options.Table!.InitialNodes, options.Table.Votes, options.Table.OperationTimeout, options.InitializationTimeout) =
                (1, false, TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(2))));
        var table = reader.Get<IReminderTable>();
        await _cluster.StopAsync(voter);

        var reading = table.ReadRows(0, 0, Token);
        await Assert.ThrowsAsync<ReminderException>(() => table.ReadRow(grain, "expire", Token));
        await AddVoterAsync();

        Assert.Equal(grain, Assert.Single((await reading).Reminders).GrainId);

        Task<IHost> AddVoterAsync() =>
            _cluster.AddSiloAsync(silo => AddStore(silo, 0).UseGossipReminders().AddGossip(static options => options.Table!.InitialNodes = 1));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task First_silo_with_the_store_is_ready_beside_silos_without_it(bool othersHaveGossip)
    {
        await _cluster.AddSiloAsync(silo => _ = othersHaveGossip ? silo.AddGossip() : silo);

        var first = await _cluster.AddSiloAsync(silo => AddStore(silo, 0));

        await first.UntilHealthAsync(HealthStatus.Degraded, "The store does not exist yet");
    }

    [Fact]
    public async Task Voter_without_a_disk_is_not_ready_while_a_silo_that_it_cannot_reach_may_have_the_store()
    {
        await _cluster.AddSiloAsync();

        var cutOff = await _cluster.AddSiloAsync(static silo => silo.AddGossip(static options => options.Table!.InitialNodes = 3));

        await cutOff.UntilHealthAsync(HealthStatus.Unhealthy, "has no quorum");
    }

    [Fact]
    public async Task Use_of_the_store_before_the_silo_is_listed_names_the_cause()
    {
        await _cluster.AddSiloAsync(silo => AddStore(silo, 0)
            .AddGossip(static options => options.Table!.OperationTimeout = TimeSpan.FromSeconds(1))
            .AddStartupTask(
                static (services, token) =>
                    Assert.ThrowsAsync<CoordinationUnavailableException>(() => services.GetRequiredService<IGossipStore>().GetAsync("key", token)),
                ServiceLifecycleStage.RuntimeServices));

        Assert.True(HasWarned("before this silo joined"));
    }

    private bool HasWarned(string text) => _cluster.Warnings.Lines.Any(line => line.Contains(text, StringComparison.Ordinal));

    private ISiloBuilder AddStore(ISiloBuilder silo, int number) => silo.AddGossip(options =>
    {
        options.Table!.InitialNodes = 3;
        options.Table.DataDirectory = Path.Combine(_root, $"{number}");
    });
}
