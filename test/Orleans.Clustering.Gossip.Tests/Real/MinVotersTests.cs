using System.Net;
using Gossip;
using Gossip.Tests;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Concurrency;
using Orleans.Configuration;
using Orleans.Placement;
using Samples;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Shuts down three silos with <see cref="TableOptions.MinVoters"/>, whose grains save their state to the store when they deactivate.</summary>
[Long]
public sealed class MinVotersTests : IAsyncDisposable
{
    private const string Storage = "drafts";

    private readonly DirectoryInfo _disks = Directory.CreateTempSubdirectory("gossip-voters-");
    private readonly string _id = $"{Guid.NewGuid():N}";
    private readonly string[] _seeds = [.. FreePorts.Find(3).Select(static port => $"127.0.0.1:{port}")];
    private readonly List<IHost> _hosts = [];

    internal interface IDraft : IGrainWithIntegerKey
    {
        /// <summary>Changes the text in memory. The grain saves it when it deactivates, after the delay.</summary>
        Task EditAsync(string text, TimeSpan delay);

        Task<string?> ReadAsync();
    }

    internal interface ILocalDraft : IGrainWithIntegerKey
    {
        /// <inheritdoc cref="IDraft.EditAsync"/>
        Task EditAsync(string text, TimeSpan delay);
    }

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>The slow grain outlasts the others' <c>StopTimeout</c>. A silo whose row stayed active would keep the new silos from starting.</summary>
    [Fact]
    public async Task Silos_that_stop_together_save_their_grains_and_record_their_ends()
    {
        var silos = await StartAsync(0, 1, 2);
        int[] seconds = [0, 3, 11];
        foreach (var (key, silo) in silos.Index())
        {
            await DraftOn(silo, key).EditAsync($"draft {key}", TimeSpan.FromSeconds(seconds[key]));
        }

        await Task.WhenAll(silos.Select(StopAsync));
        silos = await StartAsync(0, 1);

        foreach (var key in Enumerable.Range(0, seconds.Length))
        {
            Assert.Equal($"draft {key}", await DraftOn(silos[0], key).ReadAsync());
        }
    }

    [Fact]
    public async Task Silo_that_is_left_alone_cannot_write_and_exits_within_ten_seconds()
    {
        var silos = await StartAsync(0, 1, 2);
        var last = silos[2];
        await using var held = await last.Get<GossipNode>().Locks.AcquireAsync("job", cancellationToken: Token);
        await StopAsync(silos[0]);

        // The next stop deactivates the grains in that silo's share of the directory, which may be all. A stateless worker is in none.
        var work = TimeSpan.FromSeconds(4);
        await Task.WhenAll(Enumerable.Range(0, 30).Select(key => DraftOn(last, key).EditAsync("unsaved", work)));
        await last.Get<IGrainFactory>().GetGrain<ILocalDraft>(0).EditAsync("unsaved", work);
        await StopAsync(silos[1]);

        var error = await Assert.ThrowsAsync<CoordinationUnavailableException>(() => last.Get<IGossipStore>().SetAsync("alone", 1, Token));
        await held.DisposeAsync();
        var wait = new ProcessorWait([Environment.ProcessId]);
        var start = TimeProvider.System.GetTimestamp();
        await StopAsync(last);

        Assert.InRange(TimeProvider.System.GetElapsedTime(start), work, TimeSpan.FromSeconds(10) + wait.Longest);
        Assert.Contains("2 of 3 voters must answer", error.Message, StringComparison.Ordinal);
        Assert.Contains("Table.MinVoters", error.Message, StringComparison.Ordinal);
        TestContext.Current.SendDiagnosticMessage($"The lone silo stopped in {TimeProvider.System.GetElapsedTime(start)}.");
    }

    /// <summary>The last silo cannot write to the table, and its row would keep the new silos from starting.</summary>
    [Fact]
    public async Task Silo_that_stops_last_has_its_end_recorded_at_the_next_start()
    {
        var silos = await StartAsync(0, 1, 2);
        var last = silos[2].Get<ILocalSiloDetails>().SiloAddress;
        foreach (var silo in silos)
        {
            await StopAsync(silo);
        }

        silos = await StartAsync(0, 1, 2);

        var rows = await silos[0].Get<IMembershipTable>().ReadRow(last);
        Assert.Equal(SiloStatus.Dead, Assert.Single(rows.Members).Item1.Status);
    }

    /// <summary>The platform may kill a host soon after a short timeout. Without that limit, the wait takes 29 s.</summary>
    [Fact]
    public async Task Wait_for_a_silo_that_drains_ends_at_the_timeout_of_the_host()
    {
        var timeout = TimeSpan.FromSeconds(8);
        var silos = await StartAsync(0, 1, 2);
        await silos[2].Get<GossipNode>().SetMetadataAsync("orleans.cordon", "draining", Token);
        Array.ForEach(silos, silo => silo.Get<IOptions<HostOptions>>().Value.ShutdownTimeout = timeout);
        var wait = new ProcessorWait([Environment.ProcessId]);
        var start = TimeProvider.System.GetTimestamp();

        await Task.WhenAll(silos[..2].Select(StopAsync));

        Assert.InRange(TimeProvider.System.GetElapsedTime(start), timeout / 2, (timeout * 2) + wait.Longest);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_hosts.ToList().Select(StopAsync));
        _disks.Delete(recursive: true);
    }

    private static IDraft DraftOn(IHost silo, int key) => silo.Get<IGrainFactory>().GetGrain<IDraft>(key);

    private async Task<IHost[]> StartAsync(params int[] machines)
    {
        var silos = Array.ConvertAll(machines, Build);
        await Task.WhenAll(silos.Select(static silo => silo.StartAsync(Token))).InTime();
        _hosts.AddRange(silos);
        await silos[0].Get<IGossipStore>().IncrementAsync("starts", cancellationToken: Token);
        foreach (var silo in silos)
        {
            await Awaiting.UntilAsync(async () =>
                await silo.Get<GossipNode>().GetTableStatusAsync(Token) is { Voters.Length: 3, Coordination.Voters.Length: 3, IsAvailable: true });
        }

        return silos;
    }

    private async Task StopAsync(IHost silo)
    {
        lock (_hosts)
        {
            _hosts.Remove(silo);
        }

        await using var disposal = (IAsyncDisposable)silo;
        silo.Get<IHostApplicationLifetime>().StopApplication();
        await silo.StopAsync(Token);
    }

    /// <summary>Each silo has new ports, and none declares another dead. So only a silo's own shutdown can end its row.</summary>
    private IHost Build(int machine)
    {
        var ports = FreePorts.Find(2);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Logging.AddProvider(new TestLog());
        builder.UseOrleans(silo => silo.ConfigureEndpoints(IPAddress.Loopback, ports[0], ports[1])
            .UseSmallCache()
            .Configure<ClusterOptions>(options => options.ClusterId = _id)
            .Configure<ClusterMembershipOptions>(static options => options.NumMissedProbesLimit = options.NumMissedTableIAmAliveLimit = 1000)
            .AddGossipGrainStorage(Storage)
            .UseGossipClustering((GossipClusteringOptions options) => Configure(options)));
        return builder.Build();

        void Configure(GossipClusteringOptions options)
        {
            options.BindAddress = _seeds[machine];
            options.SilenceTimeout = Awaiting.Silence;
            options.DeathVotes = DeathVotes.None;
            Array.ForEach(_seeds, options.Seeds.Add);
            options.Table!.DataDirectory = Path.Combine(_disks.FullName, $"{machine}");
            options.Table.MinVoters = 3;
        }
    }

    [GenerateSerializer]
    internal sealed class DraftState
    {
        [Id(0)]
        public string? Text { get; set; }
    }

    [PreferLocalPlacement]
    internal sealed class Draft([PersistentState("text", Storage)] IPersistentState<DraftState> state) : SavingGrain(state), IDraft;

    [StatelessWorker(maxLocalWorkers: 1, removeIdleWorkers: false)]
    internal sealed class LocalDraft([PersistentState("text", Storage)] IPersistentState<DraftState> state) : SavingGrain(state), ILocalDraft;

    internal abstract class SavingGrain(IPersistentState<DraftState> state) : Grain
    {
        private TimeSpan? _delay;

        public Task EditAsync(string text, TimeSpan delay)
        {
            state.State.Text = text;
            _delay = delay;
            return Task.CompletedTask;
        }

        public Task<string?> ReadAsync() => Task.FromResult(state.State.Text);

        public override async Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken)
        {
            if (_delay is { } delay)
            {
                await Task.Delay(delay, cancellationToken);
                await state.WriteStateAsync(cancellationToken);
            }
        }
    }
}
