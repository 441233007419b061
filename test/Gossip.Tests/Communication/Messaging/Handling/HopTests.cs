using Gossip.Messaging;
using Xunit;

namespace Gossip.Tests.Messaging.Handling;

/// <summary>
/// A handler has its slots for each number of handlers that led to a message, and other limits hold all the same.
/// The world's scenario of overload plays whole cascades.
/// </summary>
[Virtual]
public sealed class HopTests
{
    private const int Outer = MessagingCluster.Type;
    private const int Inner = Outer + 1;
    private const int Slots = MessageLimits.DefaultConcurrency;

    private readonly MessagingCluster _cluster = new() { HasOrleans = true };
    private readonly TaskCompletionSource _innerEnds = new();
    private readonly TaskCompletionSource _outerEnds = new();
    private int _begun;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Outer)]
    [InlineData(Inner)]
    public async Task Calls_that_await_their_sends_keep_their_slots(int type)
    {
        var (sender, middle, last) = AddNodes();
        middle.Messages.Handle(Outer, async (_, _) =>
        {
            _begun++;
            await SendAsync(middle, last, type);
        });

        _ = SendManyAsync(sender, middle, Slots + 50);
        await PassAsync(seconds: 40);

        Assert.Equal(Slots, _begun);
    }

    [Theory]
    [InlineData("defaults", 2 * Slots)]
    [InlineData("headers", 2 * Slots)]
    [InlineData("own node", 2 * Slots)]
    [InlineData("HandlerConcurrency", Slots)]
    [InlineData("MaxConcurrency", Slots)]
    [InlineData("no Orleans", Slots)]
    [InlineData("TryPost", Slots)]
    public async Task Messages_from_handlers_have_slots_of_their_own_only_at_the_default_of_a_silo(string setting, int expected)
    {
        _cluster.HasOrleans = setting != "no Orleans";
        var (sender, middle, _) = AddNodes(setting == "HandlerConcurrency" ? new() { HandlerConcurrency = Slots } : null);
        var relay = setting == "own node" ? middle : sender;
        var target = Target.Tag("middle").IncludingSelf();
        var options = new SendOptions { Headers = setting == "headers" ? new Dictionary<string, string> { ["user"] = "ana" } : null };
        relay.Messages.UseOutbound(static (message, next, token) => next(message, token)); // so that a post takes the path of a send
        relay.Messages.Handle(Inner, (context, token) =>
        {
            for (var i = 0; i < Slots + 50; i++)
            {
                if (setting == "TryPost")
                {
                    relay.Messages.TryPost(middle.Id, Outer, default);
                }
                else
                {
                    _ = relay.Messages.SendAsync(target, Outer, default, options, token).AsTask();
                }
            }

            return default;
        });
        middle.Messages.Handle(
            Outer,
            (context, _) =>
            {
                _begun += context.Headers.Keys.All(static key => key == "user") ? 1 : 0;
                return new(_outerEnds.Task);
            },
            new() { MaxConcurrency = setting == "MaxConcurrency" ? Slots : null });

        _ = SendManyAsync(sender, middle, Slots + 50);
        await _cluster.Run(SendAsync(relay == middle ? sender : middle, relay, Inner));
        await PassAsync();

        Assert.Equal(expected, _begun);
    }

    [Theory]
    [InlineData(null, Slots)]
    [InlineData(MessageTypeNumber.FirstLibrary, Slots)]
    [InlineData(Inner, 3 * Slots)]
    public async Task Rounds_of_a_poller_share_the_slots_of_a_handler_until_that_sends(int? sentType, int expected)
    {
        var (sender, middle, last) = AddNodes();
        var rounds = 0;
        sender.Messages.Handle(Inner, async (context, token) =>
        {
            _ = SendManyAsync(sender, middle, Slots + 50);
            if (++rounds < 3)
            {
                await sender.Messages.SendAsync(Target.All.IncludingSelf(), Inner, MessagePayload.Empty, cancellationToken: token);
            }
        });
        middle.Messages.Handle(Outer, async (_, token) =>
        {
            _begun++;
            await Task.Delay(TimeSpan.FromSeconds(0.5), _cluster.Clock, token);
            await (sentType is { } type ? SendAsync(middle, last, type) : Task.CompletedTask);
            await _outerEnds.Task;
        });

        _ = SendAsync(middle, sender, Inner);
        await PassAsync(seconds: 0.8);

        Assert.Equal(expected, _begun);
    }

    [Theory]
    [InlineData(MessageTypeNumber.FirstLibrary)]
    [InlineData(118)]
    [InlineData(Outer)]
    public async Task Burst_from_a_handler_can_request_its_own_type(int type)
    {
        var (sender, middle, _) = AddNodes();
        sender.Messages.Handle(Inner, async (_, _) => await Task.WhenAll(Enumerable.Range(0, Slots + 50).Select(_ => AskAsync(sender))));
        middle.Messages.HandleRequest(type, async (context, token) =>
        {
            await Task.Delay(TimeSpan.FromSeconds(0.2), _cluster.Clock, token);
            await (context.Sender == sender.Self ? AskAsync(middle) : Task.CompletedTask);
            return MessagePayload.Empty;
        });

        Assert.True(await _cluster.Run(SendAsync(middle, sender, Inner)));

        async Task AskAsync(TestNode from) =>
            await from.Messages.RequestAsync(Target.Tag("middle").IncludingSelf(), type, MessagePayload.Empty, cancellationToken: Token);
    }

    [Fact]
    public async Task Calls_whose_sends_have_ended_can_await_an_answer_to_their_own_handler()
    {
        var (sender, middle, last) = AddNodes();
        const int Question = Inner + 1;
        last.Messages.Handle(Question, (context, token) =>
        {
            _ = AnswerLaterAsync();
            return default;
        });
        middle.Messages.Handle(Outer, async (context, _) =>
        {
            if (context.Sender == last.Self)
            {
                _outerEnds.TrySetResult();
                return;
            }

            await SendAsync(middle, last, Question);
            await _outerEnds.Task;
        });

        Assert.DoesNotContain(false, await _cluster.Run(SendManyAsync(sender, middle, Slots + 50)));

        async Task AnswerLaterAsync()
        {
            await Task.Delay(TimeSpan.FromSeconds(1), _cluster.Clock, Token);
            await SendAsync(last, middle, Outer);
        }
    }

    [Fact]
    public async Task Limit_by_memory_holds_for_all_hops_together()
    {
        const int Memory = 256 << 20;
        var node = _cluster.Add([], new() { ProcessMemory = Memory });
        var log = new Security.LogLines();
        node.Logger = log.CreateLogger("Gossip");
        node.Messages.Handle(Outer, async (_, token) =>
        {
            _begun++;
            await node.Messages.SendAsync(Target.All.IncludingSelf(), Outer, MessagePayload.Empty, cancellationToken: token);
        });

        _ = node.Messages.SendAsync(Target.All.IncludingSelf(), Outer, MessagePayload.Empty, cancellationToken: Token).AsTask();
        await PassAsync();

        Assert.Equal(Memory / (32 << 10), _begun);
        Assert.Equal(1, log.Count("is running more than 512 concurrent calls"));
    }

    [Fact]
    public async Task Work_that_a_handler_leaves_behind_keeps_its_number()
    {
        var (sender, middle, _) = AddNodes();
        middle.Messages.Handle(Outer, (_, _) =>
        {
            _begun++;
            return new(_outerEnds.Task);
        });
        middle.Messages.Handle(Inner, (context, token) =>
        {
            _ = ImportAsync();
            return default;
        });

        await _cluster.Run(SendAsync(sender, middle, Inner));
        await PassAsync();

        Assert.Equal(Slots, _begun);

        async Task ImportAsync()
        {
            for (var i = 0; i < Slots + 50; i++)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(1), _cluster.Clock, Token);
                _ = middle.Messages.SendAsync(Target.Tag("middle").IncludingSelf(), Outer, MessagePayload.Empty, cancellationToken: Token).AsTask();
            }
        }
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
        var outer = await Assert.ThrowsAsync<RequestTimeoutException>(
            () => _cluster.Run(sender.Messages.RequestAsync(middle.Id, Outer, default, options, Token)));

        var own = (await _cluster.Run(inner.Task)).Targets.Single(target => target.Target == middle.Self);
        Assert.All([outer.Message, own.Error], static text => Assert.Contains(nameof(MessagingOptions.HandlerConcurrency), text, StringComparison.Ordinal));
    }

    private static async Task<bool> SendAsync(TestNode from, TestNode to, int type) =>
        (await from.Messages.SendAsync(Target.Node(to.Id), type, default, new() { Timeout = TimeSpan.FromMinutes(1) }, Token)).Succeeded;

    private static Task<bool[]> SendManyAsync(TestNode from, TestNode to, int count) =>
        Task.WhenAll(Enumerable.Range(0, count).Select(_ => SendAsync(from, to, Outer)));

    private (TestNode Sender, TestNode Middle, TestNode Last) AddNodes(MessagingOptions? ofMiddle = null)
    {
        var nodes = (Sender: _cluster.Add([]), Middle: _cluster.Add(["middle"], ofMiddle), Last: _cluster.Add([]));
        nodes.Last.Messages.Handle(Inner, (_, _) => new(_innerEnds.Task));
        nodes.Last.Messages.Handle(Outer, (_, _) => new(_innerEnds.Task));
        return nodes;
    }

    private Task PassAsync(double seconds = 1) => _cluster.Run(Task.Delay(TimeSpan.FromSeconds(seconds), _cluster.Clock, Token));
}
