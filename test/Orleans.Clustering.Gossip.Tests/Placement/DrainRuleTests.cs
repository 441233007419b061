using Gossip;
using Gossip.Tests.Transport;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Runtime.Placement;
using Orleans.Serialization;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Which grains a drain migrates, and which it deactivates. A tally counts 2 after a migration, and 1 after a deactivation.</summary>
[Real]
public sealed class DrainRuleTests : IAsyncDisposable
{
    private readonly PlacementCluster _cluster = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [Fact]
    public async Task Only_grains_that_ask_migrate()
    {
        await _cluster.StartAsync(2);
        var migrating = await FillAsync(typeof(PlainTally), typeof(DefaultTally), typeof(LocalTally), typeof(AskingSavingTally));
        var others = await FillAsync(typeof(SilentTally), typeof(LoadingTally), typeof(SavingTally));

        var result = await _cluster.DrainAsync(1);

        Assert.Equal(["LoadingTally NotRequested", "SavingTally NotRequested", "SilentTally NotRequested"], CausesOf(result));
        Assert.StartsWith("4 moved, 3 deactivated; 1 of LoadingTally deactivated, such as ", $"{result}", StringComparison.Ordinal);
        Assert.Equal($"{result}", $"{_cluster[0].Get<Serializer>().Deserialize<MigrationReport>(_cluster[0].Get<Serializer>().SerializeToArray(result))}");
        Assert.Equal("drained", _cluster.StateOf(1));
        Assert.Equal([0], await _cluster.FindAsync(migrating, expectedCount: 2));
        Assert.Equal([0], await _cluster.FindAsync(others, expectedCount: 1));
        Assert.Equal([DeactivationReasonCode.ShuttingDown, DeactivationReasonCode.Migrating], _cluster.Life.Saves.Order());
    }

    [Theory]
    [InlineData(null)]
    [InlineData(true)]
    public async Task Grain_of_Orleans_with_data_in_memory_stays_unless_the_option_asks(bool? isAsked)
    {
        await StartAsync(_ => isAsked);
        RequestContext.Set(IPlacementDirector.PlacementHintKey, _cluster[1].Address());
        var queue = _cluster[0].Get<IGrainFactory>().GetGrain<global::Orleans.Providers.IMemoryStreamQueueGrain>(Guid.Empty);
        await queue.Enqueue(new global::Orleans.Providers.MemoryMessageData { Payload = new byte[] { 7 } }, Token);

        var result = await _cluster.DrainAsync(1);

        Assert.Equal(isAsked is true ? (1, 0) : (0, 1), (result.Moved, result.Stayed.Count));
        Assert.Single(await queue.Dequeue(10, Token));
    }

    [Fact]
    public async Task Two_states_with_one_name_are_never_sent()
    {
        await StartAsync(static _ => null, silo => silo.Services.AddKeyedSingleton<Storage.IGrainStorage>("second", _cluster.Storage));
        var grains = await FillAsync(typeof(TwoStoragesTally), typeof(NamesakeTally));

        Assert.Equal(["NamesakeTally State", "TwoStoragesTally State"], CausesOf(await _cluster.DrainAsync(1)));
        Assert.Equal([0], await _cluster.FindAsync(grains, expectedCount: 1));
    }

    [Fact]
    public async Task Grain_whose_transfer_fails_does_not_count_as_moved()
    {
        await _cluster.StartAsync(2, static silo => silo.AddIncomingGrainCallFilter(static call =>
            call.MethodName == "AcceptMigratingGrains" ? throw new InvalidOperationException("No room.") : call.Invoke()));
        var grains = await _cluster.FillAsync<PlainTally>(1, 20);

        var result = await _cluster.DrainAsync(1);

        Assert.Equal(0, result.Moved);
        Assert.Equal(["PlainTally MigrationFailed"], CausesOf(result));
        Assert.Equal([0], await _cluster.FindAsync(grains, expectedCount: 1));
    }

    [Fact]
    public async Task Drain_that_throws_is_logged_as_failed()
    {
        await _cluster.StartAsync(1);
        var broken = Enumerable.Range(0, 1).Select<int, LocalGrain>(static _ => throw new OperationCanceledException("Not by the drain."));

        var job = await _cluster[0].Get<SiloDrain>().StartAsync(new GrainMoveLoop(_cluster[0].Get<GrainMover>(), broken), Token);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => job.Result);
        Assert.Contains(_cluster.Hosts.Warnings.Lines, static line => line.Contains("The drain of this silo failed", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Option_chooses_for_any_class_in_both_directions()
    {
        await StartAsync(static type => type.Name switch
        {
            nameof(LoadingTally) or nameof(FixedTally) => true,
            nameof(PlainTally) or nameof(AskingSavingTally) => false,
            nameof(LocalTally) => throw new InvalidOperationException("No idea."),
            _ => null,
        });
        var migrating = await FillAsync(typeof(LoadingTally), typeof(DefaultTally));
        var others = await FillAsync(typeof(PlainTally), typeof(AskingSavingTally), typeof(LocalTally));
        await FillAsync(typeof(FixedTally));

        var result = await _cluster.DrainAsync(1);

        Assert.Equal(["AskingSavingTally Option", "LocalTally MigrationFailed", "PlainTally Option"], CausesOf(result));
        Assert.Equal("FixedTally", Assert.Single(result.Stayed).GrainClass);
        Assert.Equal([0], await _cluster.FindAsync(migrating, expectedCount: 2));
        Assert.Equal([0], await _cluster.FindAsync(others, expectedCount: 1));
    }

    [Fact]
    public async Task State_that_would_not_arrive_whole_is_never_sent()
    {
        await StartAsync(static _ => true, static silo => silo.Configure<SiloMessagingOptions>(static options => options.MaxMessageBodySize = 1 << 20));
        var notes = await _cluster.FillAsync<NotesTally>(1, 3);
        await notes[0].AsReference<INotesGrain>().KeepAsync("whole");
        await notes[1].AsReference<INotesGrain>().KeepAsync("with a private member in a subclass", "secret");
        await notes[2].AsReference<INotesGrain>().KeepAsync(new string('x', 600_000));
        var late = await FillAsync(typeof(LateSecretTally));
        var withJsonFacet = await FillAsync(typeof(JsonTally));
        var classic = await FillClassicAsync();

        var result = await _cluster.DrainAsync(1);

        Assert.Equal(2, result.Deactivated.Single(static each => each is { GrainClass: nameof(NotesTally), Cause: DeactivationCause.State }).Count);
        Assert.Contains("ClassicJsonGrain State", CausesOf(result));
        Assert.Equal([0], await _cluster.FindAsync(notes[..1], expectedCount: 2));
        Assert.Equal([0], await _cluster.FindAsync([.. notes[1..], .. late], expectedCount: 1));
        Assert.Equal([0], await _cluster.FindAsync(withJsonFacet, expectedCount: 2));
        await classic.KeepAsync("Its State must not be null.");
        Assert.DoesNotContain(_cluster.Hosts.Warnings.Lines, static line => line.Contains("ehydrat", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(ShapePublisher.Signature)]
    [InlineData(ShapePublisher.Shapes)]
    public async Task State_goes_only_to_a_silo_with_the_same_shape(string changed)
    {
        var next = new NextVersion(changed);
        await StartAsync(static _ => true, count: 1, configure: silo => silo.Services
            .AddSingleton<IGrainPropertiesProvider>(next).AddSingleton<IGrainInterfacePropertiesProvider>(next));
        await StartAsync(static _ => true, count: 1);
        var grains = await _cluster.FillAsync<PlainTally>(1, 20);

        Assert.Equal(["PlainTally OtherVersion"], CausesOf(await _cluster.DrainAsync(1)));
        Assert.Equal([0], await _cluster.FindAsync(grains, expectedCount: 1));

        await StartAsync(static _ => true, count: 1);
        await _cluster[0].Get<GossipSilos>().UncordonAsync(_cluster[1].Address(), Token);
        grains = await _cluster.FillAsync<PlainTally>(1, 20);
        Assert.Equal("20 moved", $"{await _cluster.DrainAsync(1)}");
        Assert.Equal([2], await _cluster.FindAsync(grains, expectedCount: 2));
    }

    [Fact]
    public async Task Factory_that_hides_the_states_prevents_their_migration()
    {
        await StartAsync(static _ => true, static silo => silo.Services.AddSingleton<IPersistentStateFactory, PersistentStateFactory>());
        await FillAsync(typeof(NotesTally));

        Assert.Contains("IPersistentStateFactory", Assert.Single((await _cluster.DrainAsync(1)).Deactivated).Explanation, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Call_that_waits_for_a_deactivation_activates_the_grain_with_its_own_context()
    {
        await _cluster.StartAsync(2, static silo => silo.AddIncomingGrainCallFilter(static call =>
            call.Grain is Tally && RequestContext.Get("tenant") is null ? throw new UnauthorizedAccessException() : call.Invoke()));
        RequestContext.Set("tenant", "acme");
        var saving = await FillAsync(typeof(SavingTally));
        var loading = await FillAsync(typeof(LoadingTally));
        var plain = await FillAsync(typeof(PlainTally));
        var savesEnd = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _cluster.Life.SavesEnd = savesEnd.Task;

        var drain = _cluster.DrainAsync(1);
        await Awaiting.UntilAsync(() => !_cluster.Life.Saves.IsEmpty);
        var waiting = _cluster[1].Get<IGrainFactory>().GetGrain<ITallyGrain>(saving[0].GetGrainId()).AddAsync();
        await Awaiting.UntilAsync(() => _cluster.CountOn(1) == 0);
        savesEnd.SetResult();

        Assert.Equal((_cluster[0].Address(), 1), await waiting);
        Assert.Empty((await drain).Stayed);
        Assert.Equal([0], await _cluster.FindAsync(loading, expectedCount: 1));
        Assert.Equal([0], await _cluster.FindAsync(plain, expectedCount: 2));
        Assert.Equal(["acme", "acme"], _cluster.Life.Tenants);
    }

    [Fact]
    public async Task Deactivations_run_side_by_side_and_callers_forget_each_address_at_once()
    {
        await _cluster.StartAsync(2);
        var saving = await _cluster.FillAsync<SavingTally>(1, 300);
        var loading = await _cluster.FillAsync<LoadingTally>(1, 50);
        var savesEnd = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _cluster.Life.SavesEnd = savesEnd.Task;

        var drain = _cluster.DrainAsync(1);
        await Awaiting.UntilAsync(() => _cluster.Life.Saves.Count == 300 && _cluster[1].Get<SiloDrain>().Job!.Progress.Deactivated is [{ Count: 50 }]);
        await _cluster[1].Get<GrainMover>().Settled;

        Assert.Equal([0], await _cluster.FindAsync(loading, expectedCount: 1));
        Assert.False(drain.IsCompleted);
        savesEnd.SetResult();
        Assert.StartsWith("0 moved, 350 deactivated;", $"{await drain}", StringComparison.Ordinal);
        Assert.Equal([0], await _cluster.FindAsync(saving, expectedCount: 1));
    }

    [Fact]
    public async Task Deactivations_keep_the_rate()
    {
        await _cluster.StartAsync(2, static silo => silo.AddGossipPlacement(static options => options.MaxMovesPerSecond = 10));
        await _cluster.FillAsync<SavingTally>(1, 500);
        var since = TimeProvider.System.GetTimestamp();

        await _cluster[1].Get<SiloDrain>().StartAsync(Token);
        await Awaiting.UntilAsync(() => _cluster.Life.Saves.Count >= 10);

        Assert.InRange(_cluster.Life.Saves.Count, 10, 2 + (10 * TimeProvider.System.GetElapsedTime(since).TotalSeconds));
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    public async Task Cordon_turns_no_migration_of_Orleans_into_a_deactivation(int silos)
    {
        await _cluster.StartAsync(silos);
        var grains = await _cluster.FillAsync<SavingTally>(0, 40);
        await _cluster.CordonAsync(1);

        // As Orleans' repartitioner does.
        var moving = _cluster[0].Get<LocalGrains>().All.Where(static grain => grain.Instance is Tally).Select(static grain => grain.Context).ToList();
        moving.ForEach(grain => grain.Migrate(new(StringComparer.Ordinal) { [IPlacementDirector.PlacementHintKey] = _cluster[1].Address() }, Token));
        await Task.WhenAll(moving.Select(static grain => grain.Deactivated));

        Assert.Equal([silos - 1], await _cluster.FindAsync(grains, expectedCount: 2));
    }

    [Fact]
    public async Task Cordon_alone_moves_only_strays_that_ask_but_a_missing_tag_moves_all()
    {
        await _cluster.StartAsync(2);
        await Task.WhenAll(_cluster.TagAsync(0, "gpu"), _cluster.TagAsync(1, "gpu"));
        var strays = await FillAsync(typeof(SavingTally), typeof(SilentTally), typeof(PlainTally), typeof(GpuSavingTally));
        await _cluster[1].Get<GossipNode>().SetMetadataAsync("orleans.cordon", "cordoned", Token); // without the order, so the caller keeps the addresses
        await _cluster[1].Get<GossipNode>().RemoveTagAsync("gpu", Token);
        await Awaiting.UntilAsync(() => _cluster[0].Get<GossipSilos>().TagsOf(_cluster[1].Address()).IsEmpty);
        var first = _cluster[1].Get<LocalGrains>().All.Where(static grain => grain.Instance is Tally).Select(static grain => grain.Context).ToList();
        first.ForEach(static grain => grain.Deactivate(new(DeactivationReasonCode.ActivationIdle, "idle")));
        await Task.WhenAll(first.Select(static grain => grain.Deactivated));

        Assert.Equal([1], await _cluster.FindAsync(strays[..3], expectedCount: 1));
        Assert.Equal([0], await _cluster.FindAsync(strays[3..], expectedCount: 1));
        await Awaiting.UntilAsync(async () => await _cluster.FindAsync(strays[2..]) is [0]);

        Assert.Equal([1], await _cluster.FindAsync(strays[..2], expectedCount: 2));
    }

    [Fact]
    public async Task Misplaced_grains_that_cannot_migrate_are_deactivated()
    {
        await _cluster.StartAsync(2);
        await _cluster.TagAsync(1, "gpu");
        var grains = await _cluster.FillAsync<GpuSavingTally>(1, 20);
        await _cluster[1].Get<GossipNode>().RemoveTagAsync("gpu", Token);
        await _cluster.TagAsync(0, "gpu");
        await Awaiting.UntilAsync(() => _cluster[0].Get<GossipSilos>().TagsOf(_cluster[1].Address()).IsEmpty);

        Assert.StartsWith("0 moved, 20 deactivated;", $"{await _cluster[0].Get<GossipSilos>().MigrateMisplacedGrainsAsync(Token)}", StringComparison.Ordinal);

        Assert.Equal([0], await _cluster.FindAsync(grains, expectedCount: 1));
    }

    private static IEnumerable<string> CausesOf(MigrationReport report) => report.Deactivated.Select(static each => $"{each.GrainClass} {each.Cause}");

    private Task StartAsync(Func<Type, bool?> shouldMigrate, Action<ISiloBuilder>? configure = null, int count = 2) => _cluster.StartAsync(count, silo =>
    {
        silo.AddGossipPlacement(options => options.ShouldMigrate = shouldMigrate);
        configure?.Invoke(silo);
    });

    private async Task<List<ITallyGrain>> FillAsync(params Type[] classes)
    {
        var grains = await Task.WhenAll(classes.Select(type => _cluster.FillAsync(type, silo: 1, count: 1)));
        return [.. grains.SelectMany(static some => some)];
    }

    private async Task<INotesGrain> FillClassicAsync()
    {
        RequestContext.Set(IPlacementDirector.PlacementHintKey, _cluster[1].Address());
        var grain = _cluster[0].Get<IGrainFactory>().GetGrain<INotesGrain>("classic", typeof(ClassicJsonGrain).FullName);
        await grain.KeepAsync("without a serializer");
        return grain;
    }

    /// <summary>Describes a silo as one with another class, or with another shape of <see cref="TallyState"/>, would.</summary>
    private sealed class NextVersion(string changed) : IGrainPropertiesProvider, IGrainInterfacePropertiesProvider
    {
        public void Populate(Type grainClass, GrainType grainType, Dictionary<string, string> properties)
        {
            if (changed == ShapePublisher.Signature)
            {
                properties[changed] = TypeShapes.Hash("next");
            }
        }

        public void Populate(Type interfaceType, GrainInterfaceType grainInterfaceType, Dictionary<string, string> properties)
        {
            if (properties.TryGetValue(changed, out var shapes))
            {
                properties[changed] = shapes.Replace(
                    Assert.Single(new TypeShapes(new()).NeededFor(typeof(TallyState))), TypeShapes.Hash("next"), StringComparison.Ordinal);
            }
        }
    }
}
