using Gossip;
using Orleans.Storage;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>What Orleans expects of grain storage, with its etags.</summary>
[Real]
public sealed class GossipGrainStorageTests(StoreSilos silos) : IClassFixture<StoreSilos>
{
    private const string State = "cart";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private readonly GrainId _grain = GrainId.Create("shop", $"{Guid.NewGuid()}/eu");

    private IGrainStorage First => silos.Service<IGrainStorage>(0, StoreSilos.Storage);

    private IGrainStorage Second => silos.Service<IGrainStorage>(1, StoreSilos.Storage);

    [Fact]
    public async Task Cancelled_calls_change_nothing()
    {
        var (state, cancelled) = (await ReadAsync(First), new CancellationToken(canceled: true));

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => First.ReadStateAsync(State, _grain, state, cancelled));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => First.ClearStateAsync(State, _grain, state, cancelled));
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => First.WriteStateAsync(State, _grain, state, cancelled));

        Assert.False((await ReadAsync(Second)).RecordExists);
    }

    /// <summary>The package is compiled against an Orleans without these methods, so only the runtime binds them.</summary>
    [Theory]
    [InlineData(typeof(GossipGrainStorage), typeof(IGrainStorage))]
    [InlineData(typeof(GossipReminderTable), typeof(IReminderTable))]
    [InlineData(typeof(GossipLeaseProvider), typeof(LeaseProviders.ILeaseProvider))]
    public void No_token_ends_in_a_default_method_of_Orleans(Type provider, Type contract) => Assert.DoesNotContain(
        provider.GetInterfaceMap(contract).TargetMethods, method => method.DeclaringType != provider && method.Name is not ("Init" or "StopAsync"));

    [Fact]
    public async Task State_is_read_as_it_was_written_and_is_new_after_it_was_cleared()
    {
        var state = await ReadAsync(First);
        Assert.Equal((false, null, 0), (state.RecordExists, state.ETag, state.State!.Items.Count));

        state.State!.Items.Add("book");
        await First.WriteStateAsync(State, _grain, state, Token);
        var read = await ReadAsync(Second);
        Assert.Equal((true, state.ETag), (read.RecordExists, read.ETag));
        Assert.Equal(["book"], read.State!.Items);

        await Second.ClearStateAsync(State, _grain, read, Token);
        Assert.Equal((false, null, 0), (read.RecordExists, read.ETag, read.State!.Items.Count));
        Assert.False((await ReadAsync(First)).RecordExists);
        await Second.WriteStateAsync(State, _grain, read, Token);
    }

    [Fact]
    public async Task Write_with_an_old_etag_is_refused_and_changes_nothing()
    {
        var (old, current) = (await ReadAsync(First), await ReadAsync(Second));
        current.State!.Items.Add("book");
        await Second.WriteStateAsync(State, _grain, current, Token);

        await RefusedAsync(old); // both found nothing
        old = await ReadAsync(First);
        await Second.WriteStateAsync(State, _grain, current, Token);
        await RefusedAsync(old);
        old.ETag = "of another storage";
        await RefusedAsync(old);
        await Second.ClearStateAsync(State, _grain, current, Token);
        await RefusedAsync(old);

        async Task RefusedAsync(GrainState<Cart> state)
        {
            await Assert.ThrowsAsync<InconsistentStateException>(() => First.WriteStateAsync(State, _grain, state, Token));
            await Assert.ThrowsAsync<InconsistentStateException>(() => First.ClearStateAsync(State, _grain, state, Token));
            Assert.Equal(current.ETag, (await ReadAsync(First)).ETag);
        }
    }

    [Fact]
    public async Task Large_state_is_refused_with_the_limit()
    {
        var state = await ReadAsync(First);
        state.State!.Items.Add(new string('x', GossipStore.MaxValueSize));

        var error = await Assert.ThrowsAsync<CoordinationLimitException>(() => First.WriteStateAsync(State, _grain, state, Token));

        Assert.Contains("1048576", error.Message, StringComparison.Ordinal);
        Assert.False((await ReadAsync(First)).RecordExists);
    }

    [Fact]
    public async Task Grains_with_long_keys_keep_their_own_state()
    {
        var url = $"https://shop.example/{Guid.NewGuid()}/{new string('ü', 5000)}";
        foreach (var end in new[] { "a", "b" })
        {
            await First.WriteStateAsync(State, GrainId.Create("page", url + end), new GrainState<Cart>(new() { Items = { end } }), Token);
        }

        var read = new GrainState<Cart>();
        await Second.ReadStateAsync(State, GrainId.Create("page", url + "a"), read, Token);
        Assert.Equal(["a"], read.State!.Items);
        await Second.ClearStateAsync(State, GrainId.Create("page", url + "a"), read, Token);
        await First.ReadStateAsync(State, GrainId.Create("page", url + "b"), read, Token);
        Assert.Equal(["b"], read.State!.Items);
    }

    [Fact]
    public void Long_key_has_its_stored_form() => Assert.Equal(
        $"orleans/state/{StoreSilos.Storage}/#9d330eefd37b54d6197b7f372153e4faff03555639dd2f2d51d62945dc3f1ba4",
        ((GossipGrainStorage)First).KeyOf(State, GrainId.Create("page", new string('k', 600))));

    private async Task<GrainState<Cart>> ReadAsync(IGrainStorage storage)
    {
        var state = new GrainState<Cart>();
        await storage.ReadStateAsync(State, _grain, state, Token);
        return state;
    }

    [GenerateSerializer]
    public sealed class Cart
    {
        [Id(0)]
        public List<string> Items { get; set; } = [];
    }
}
