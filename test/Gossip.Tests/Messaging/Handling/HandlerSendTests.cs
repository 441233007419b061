using Gossip.Messaging;
using Xunit;

namespace Gossip.Tests.Messaging.Handling;

/// <summary>Which sends lend the slot of their handler, and which limits hold all the same. The world's story of overload plays whole cascades.</summary>
[Virtual]
public sealed class HandlerSendTests
{
    private const int Outer = TestCluster.Type;
    private const int Inner = Outer + 1;
    private const int Slots = MessageLimits.DefaultConcurrency;

    private readonly TestCluster _cluster = new() { HasOrleans = true };
    private readonly TaskCompletionSource _innerEnds = new();
    private readonly TaskCompletionSource _outerEnds = new();
    private int _begun;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("defaults", Slots + 50)]
    [InlineData("other type", Slots)]
    [InlineData("HandlerConcurrency", Slots)]
    [InlineData("MaxConcurrency", Slots)]
    [InlineData("no Orleans", Slots)]
    [InlineData("TryPost", Slots)]
    public async Task Slot_is_lent_only_for_a_send_of_the_same_type_at_the_default_of_a_silo(string setting, int expected)
    {
        _cluster.HasOrleans = setting != "no Orleans";
        var (sender, middle, last) = AddNodes(setting == "HandlerConcurrency" ? new() { HandlerConcurrency = Slots } : null);
        var type = setting == "other type" ? Inner : Outer;
        middle.Messages.UseOutbound(static (message, next, token) => next(message, token)); // so that a post takes the path of a send
        middle.Messages.Handle(
            Outer,
            async (_, _) =>
            {
                _begun++;
                Assert.True(setting == "TryPost" ? middle.Messages.TryPost(last.Id, type, default) : await SendAsync(middle, last, type));
                await _outerEnds.Task;
            },
            new() { MaxConcurrency = setting == "MaxConcurrency" ? Slots : null });

        _ = SendManyAsync(sender, middle, Slots + 50);
        await PassAsync();

        Assert.Equal(expected, _begun);
    }

    [Fact]
    public async Task Stuck_handler_lends_its_slots_until_it_has_caught_up()
    {
        var (sender, middle, last) = AddNodes();
        var type = Inner;
        last.Messages.Handle(Inner + 1, (_, _) => new(_outerEnds.Task));
        middle.Messages.Handle(Outer, async (_, _) =>
        {
            _begun++;
            await SendAsync(middle, last, type);
        });
        var first = SendManyAsync(sender, middle, Slots + 50);

        await PassAsync(seconds: 11);
        Assert.Equal(Slots, _begun);
        await PassAsync(seconds: 3);
        Assert.Equal(Slots + 50, _begun);

        _innerEnds.SetResult();
        await _cluster.Run(first);
        (type, _begun) = (Inner + 1, 0);
        _ = SendManyAsync(sender, middle, Slots + 50);
        await PassAsync();
        Assert.Equal(Slots, _begun);
    }

    [Fact]
    public async Task Handler_counts_again_when_its_send_has_ended()
    {
        var (sender, middle, last) = AddNodes();
        middle.Messages.Handle(Outer, async (_, _) =>
        {
            _begun++;
            await SendAsync(middle, last, Outer);
            await _outerEnds.Task;
        });
        var first = SendManyAsync(sender, middle, Slots);
        await PassAsync();
        _innerEnds.SetResult();
        await PassAsync();

        var later = SendManyAsync(sender, middle, 10);
        await PassAsync();

        Assert.Equal(Slots, _begun);
        _outerEnds.SetResult();
        Assert.DoesNotContain(false, (await _cluster.Run(Task.WhenAll(first, later))).SelectMany(static each => each));
    }

    [Fact]
    public async Task Send_that_outlives_its_handler_changes_no_limit()
    {
        var (sender, middle, last) = AddNodes();
        List<Task> leftBehind = [];
        middle.Messages.Handle(Outer, (_, _) =>
        {
            if (++_begun > Slots)
            {
                return new(_outerEnds.Task);
            }

            leftBehind.Add(SendAsync(middle, last, Outer));
            return default;
        });
        await _cluster.Run(SendManyAsync(sender, middle, Slots));

        _ = SendManyAsync(sender, middle, Slots / 2);
        await PassAsync();
        _innerEnds.SetResult();
        await _cluster.Run(Task.WhenAll(leftBehind));
        _ = SendManyAsync(sender, middle, Slots);
        await PassAsync();

        Assert.Equal(2 * Slots, _begun);
    }

    [Fact]
    public async Task Queue_that_the_user_has_set_is_full_at_the_same_number()
    {
        const int Queue = 100;
        var (sender, middle, last) = AddNodes(new() { HandlerQueue = Queue });
        middle.Messages.Handle(Outer, async (_, _) => await SendAsync(middle, last, Outer));

        List<Task<bool>> sends = [];
        while (sends.Count < Slots + Queue + 20)
        {
            sends.Add(SendAsync(sender, middle, Outer));
            await PassAsync(seconds: 0.01);
        }

        _innerEnds.SetResult();

        Assert.Equal(20, (await _cluster.Run(Task.WhenAll(sends))).Count(static isHandled => !isHandled));
    }

    [Fact]
    public async Task Timeout_at_a_chosen_concurrency_names_the_option()
    {
        var (sender, middle, _) = AddNodes(new() { HandlerConcurrency = 1 });
        var inner = new TaskCompletionSource<SendResult>();
        middle.Messages.Handle(Inner, static (_, _) => default);
        middle.Messages.HandleRequest(Outer, async (_, _) =>
        {
            inner.SetResult(await middle.Messages.SendAsync(Target.All.IncludingSelf(), Inner, MessagePayload.Empty, cancellationToken: Token));
            return default;
        });

        var options = new RequestOptions { Timeout = TimeSpan.FromSeconds(2) };
        var outer = await Assert.ThrowsAsync<RequestTimeoutException>(() => _cluster.Run(sender.Messages.RequestAsync(middle.Id, Outer, default, options, Token)));

        var own = (await _cluster.Run(inner.Task)).Targets.Single(target => target.Target == middle.Self);
        Assert.All([outer.Message, own.Error], static text => Assert.Contains(nameof(MessagingOptions.HandlerConcurrency), text, StringComparison.Ordinal));
    }

    private static async Task<bool> SendAsync(TestNode from, TestNode to, int type) =>
        (await from.Messages.SendAsync(Target.Node(to.Id), type, default, new() { Timeout = TimeSpan.FromMinutes(1) }, Token)).Succeeded;

    private static Task<bool[]> SendManyAsync(TestNode from, TestNode to, int count) => Task.WhenAll(Enumerable.Range(0, count).Select(_ => SendAsync(from, to, Outer)));

    private (TestNode Sender, TestNode Middle, TestNode Last) AddNodes(MessagingOptions? ofMiddle = null)
    {
        var nodes = (Sender: _cluster.Add([]), Middle: _cluster.Add([], ofMiddle), Last: _cluster.Add([]));
        nodes.Last.Messages.Handle(Inner, (_, _) => new(_innerEnds.Task));
        nodes.Last.Messages.Handle(Outer, (_, _) => new(_innerEnds.Task));
        return nodes;
    }

    private Task PassAsync(double seconds = 1) => _cluster.Run(Task.Delay(TimeSpan.FromSeconds(seconds), _cluster.Clock, Token));
}
