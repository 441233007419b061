// Unit tests without a cluster: each interface of the library is a mock of NSubstitute.
//
//   dotnet test samples/UnitTests
//
// Set up the methods of the interfaces. The shorter forms that Shop calls are extension methods, which call those with null for the options.

using System.IO.Pipelines;
using Gossip;
using NSubstitute;
using NSubstitute.ExceptionExtensions;
using Xunit;

namespace UnitTests;

public sealed class ShopTests
{
    private static readonly NodeId Paris = NodeId.Parse("00000000-0000-0000-0000-000000000001");
    private static readonly NodeId Tokyo = NodeId.Parse("00000000-0000-0000-0000-000000000002");
    private static readonly Order Tea = new("tea", 2);

    private readonly IGossipMembers _members = Substitute.For<IGossipMembers>();
    private readonly IGossipMessaging _messages = Substitute.For<IGossipMessaging>();
    private readonly IGossipTopics _topics = Substitute.For<IGossipTopics>();
    private readonly IGossipStreams _streams = Substitute.For<IGossipStreams>();
    private readonly IGossipLocks _locks = Substitute.For<IGossipLocks>();
    private readonly IGossipStore _store = Substitute.For<IGossipStore>();
    private readonly ITableClient _table = Substitute.For<ITableClient>();
    private readonly Shop _shop;

    public ShopTests() => _shop = new Shop(_members, _messages, _topics, _streams, _locks, _store, _table);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public void Warehouses_are_those_of_the_region()
    {
        var europe = new MetadataMap(new Dictionary<string, MetadataValue> { ["region"] = "eu" });
        _members.View.Returns(new ClusterView(
            new ClusterMember(Tokyo) { Tags = ["warehouse"] },
            new ClusterMember(Paris) { Tags = ["warehouse"], Metadata = europe }));

        Assert.Equal([Paris], _shop.Warehouses("eu"));
    }

    [Fact]
    public async Task Closing_removes_the_tag()
    {
        var update = Substitute.ForPartsOf<NodeUpdate>();
        _members.UpdateAsync(Arg.Invoke(update), Token).Returns(Task.CompletedTask);

        await _shop.CloseAsync(Token);

        update.Received().RemoveTag("shop");
        update.Received().Set("closed", true);
    }

    [Fact]
    public async Task Shipping_names_the_warehouse_that_failed()
    {
        _messages.SendAsync(Arg.Any<Target>(), Tea, null, Token).Returns(new SendResult(
            new TargetResult(new NodeInstance(Paris, 1), SendOutcome.Handled, null),
            new TargetResult(new NodeInstance(Tokyo, 1), SendOutcome.Failed, "sold out")));

        Assert.Equal([Tokyo], await _shop.ShipAsync(Tea, Token));
    }

    [Fact]
    public async Task Quote_is_missing_after_a_timeout()
    {
        _messages.RequestAsync<Order, Price>(Arg.Any<Target>(), Tea, null, Token).Returns(new Price(7));
        Assert.Equal(new Price(7), await _shop.QuoteAsync(Tea, Token));

        _messages.RequestAsync<Order, Price>(Arg.Any<Target>(), Tea, null, Token)
            .ThrowsAsync(new RequestTimeoutException(new NodeInstance(Paris, 1), TimeSpan.FromSeconds(5)));
        Assert.Null(await _shop.QuoteAsync(Tea, Token));
    }

    [Fact]
    public async Task Published_order_is_confirmed()
    {
        Func<Order, MessageContext, CancellationToken, ValueTask> handler = null!;
        _topics.SubscribeAsync("orders.>", Arg.Do<Func<Order, MessageContext, CancellationToken, ValueTask>>(given => handler = given), null, Token)
            .Returns(Substitute.For<IAsyncDisposable>());
        await using var subscription = await _shop.ConfirmOrdersAsync(Token);

        await handler(Tea, new MessageContext { Headers = new Dictionary<string, string> { ["customer"] = "ann" } }, Token);

        await _topics.Received().PublishAsync("confirmed.ann", "tea", null, Token);
    }

    [Fact]
    public async Task Report_is_written_to_a_stream()
    {
        var pipe = new Pipe();
        var stream = Substitute.For<IGossipStream>();
        stream.Output.Returns(pipe.Writer);
        _streams.OpenAsync(Paris, Shop.ReportStream, null, Token).Returns(stream);

        await _shop.UploadAsync(Paris, "all sold", Token);

        using var written = new StreamReader(pipe.Reader.AsStream());
        Assert.Equal("all sold", await written.ReadToEndAsync(Token));
    }

    [Fact]
    public async Task Reservation_lowers_the_stock_under_the_lock()
    {
        var held = Substitute.For<GossipLock>();
        held.Name.Returns("tea");
        var changes = Substitute.ForPartsOf<StoreTransaction>();
        _locks.TryAcquireAsync("tea", Arg.Any<TimeSpan>(), null, Token).Returns(held);
        _store.GetAsync("stock/tea", Token).Returns(new StoreEntry("stock/tea", MessagePayload.From(5)));
        _store.CommitAsync(Arg.Invoke(changes), Token).Returns(true);

        Assert.True(await _shop.ReserveAsync(Tea, Token));

        changes.Received().While(held);
        changes.Received().Set("stock/tea", 3);
        await held.Received().ReleaseAsync();
    }

    [Fact]
    public async Task Reservation_fails_while_the_lock_is_taken()
    {
        _locks.TryAcquireAsync("tea", Arg.Any<TimeSpan>(), null, Token).Returns((GossipLock?)null);

        await Assert.ThrowsAsync<TimeoutException>(() => _shop.ReserveAsync(Tea, Token));
    }

    [Fact]
    public async Task Region_of_another_shop_is_not_claimed()
    {
        var version = new TableVersion(7, "7");
        _table.ReadRowAsync(Arg.Any<string>(), Token).Returns(new TableSnapshot(version, [new TableRow("eu", new byte[] { 1 }, version)]));
        _table.InsertRowAsync(Arg.Any<string>(), Arg.Any<ReadOnlyMemory<byte>>(), version, false, Token).Returns(true);

        Assert.False(await _shop.ClaimAsync("eu", Token));
        Assert.True(await _shop.ClaimAsync("asia", Token));
    }
}
