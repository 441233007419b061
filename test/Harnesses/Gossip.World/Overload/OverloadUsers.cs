using Gossip.Messaging;

namespace Gossip.World;

/// <summary>
/// The calls and handlers of the <see cref="OverloadScenario"/>. Checks that each call is handled at most once, in order, and as its outcome says.
/// </summary>
internal sealed class OverloadUsers(NodeWorld world)
{
    /// <summary>The calls that the handlers of <see cref="Work.Plain"/> and <see cref="Work.Limited"/> run at once.</summary>
    private const int DefaultConcurrency = 256, ChosenConcurrency = 8;

    private readonly List<Call> _calls = [];
    private readonly Dictionary<(PlayedSilo From, PlayedSilo To, Way Way), int> _latest = [];

    public enum Way
    {
        Send,
        Request,
        Publish,
    }

    /// <summary>The message types.</summary>
    public enum Work
    {
        Quick = 300,
        Plain,
        Ordered,
        Limited,
    }

    /// <summary>Each handler but the quick one awaits this.</summary>
    public Task Database { get; set; } = Task.CompletedTask;

    /// <summary>Whether handlers that begin now take no time.</summary>
    public bool IsQuick { get; set; }

    public int Count => _calls.Count;

    /// <summary>The calls whose handlers run now.</summary>
    public HashSet<Call> Running { get; } = new(ReferenceEqualityComparer.Instance);

    /// <summary>The number of one sender's calls that a handler runs at once.</summary>
    public static int ConcurrencyOf(Work work) => work switch
    {
        Work.Ordered => 1,
        Work.Limited => ChosenConcurrency,
        _ => DefaultConcurrency,
    };

    public Task HandleAsync(PlayedSilo silo)
    {
        foreach (var work in Enum.GetValues<Work>())
        {
            silo.Node.Messages.Handle((int)work, (context, _) => RunAsync(context), OptionsOf(work));
            silo.Node.Messages.HandleRequest((int)work, (context, _) => ReplyAsync(context), OptionsOf(work));
        }

        return SubscribeAsync(silo);
    }

    public async Task SubscribeAsync(PlayedSilo node)
    {
        foreach (var work in Enum.GetValues<Work>())
        {
            var options = new SubscribeOptions { Ordering = OptionsOf(work).Ordering, MaxConcurrency = OptionsOf(work).MaxConcurrency };
            await node.Node.Topics.SubscribeAsync($"{work}.{node}", (context, _) => RunAsync(context), options);
        }
    }

    /// <summary>Begins calls at once, and waits for their outcomes.</summary>
    public Task<Call[]> CallAsync(PlayedSilo from, PlayedSilo to, Work work, int count, int size = sizeof(int))
    {
        var way = world.Pick(Enum.GetValues<Way>());
        world.Note($"{from} to {to}: {way} {count} x {work}, {size} bytes");
        return Task.WhenAll(Enumerable.Range(0, count).Select(_ => CallAsync(new Call(from, to, way, work), size)));
    }

    public async Task<Call> CallAsync(Call call, int size = sizeof(int))
    {
        call.Began = world.Time.Now.TotalSeconds;
        var bytes = new byte[size];
        BitConverter.TryWriteBytes(bytes, _calls.Count);
        _calls.Add(call);
        try
        {
            (call.Outcome, call.Error) = await SendAsync(call, MessagePayload.FromBytes(bytes));
        }
        catch (RequestException e)
        {
            call.Outcome = e is RequestRefusedException ? SendOutcome.Refused : SendOutcome.TimedOut;
            call.Error = e.Message;
        }

        call.Seconds = world.Time.Now.TotalSeconds - call.Began;
        var isUntrue = call.HasBegun ? call.Outcome == SendOutcome.Refused : call.Outcome == SendOutcome.Handled;
        return isUntrue ? throw new ViolationException("true outcome", $"{call}") : call;
    }

    private static HandlerOptions OptionsOf(Work work) => new()
    {
        Ordering = work == Work.Ordered ? MessageOrdering.BySender : MessageOrdering.None,
        MaxConcurrency = work == Work.Limited ? ChosenConcurrency : null,
    };

    private static int NumberOf(MessageContext context) => BitConverter.ToInt32(context.ReadBytes().Span);

    private static async Task<(SendOutcome Outcome, string? Error)> SendAsync(Call call, MessagePayload payload)
    {
        var node = call.From.Node;
        var target = Target.Tag($"{call.To}").IncludingSelf();
        var timeout = TimeSpan.FromSeconds(call.Timeout);
        switch (call.Way)
        {
            case Way.Send:
                var sent = (await node.Messages.SendAsync(target, (int)call.Work, payload, new() { Timeout = timeout })).Targets.Single();
                return (sent.Outcome, sent.Error);
            case Way.Publish:
                // A client's publication to itself also goes to the silo that subscribes for it.
                var targets = (await node.Topics.PublishAsync($"{call.Work}.{call.To}", (int)call.Work, payload, new() { Timeout = timeout })).Targets;
                var published = targets.Single(one => call.From != call.To || one.Target.Id == node.Id);
                return (published.Outcome, published.Error);
            default:
                await node.Messages.RequestAsync(target, (int)call.Work, payload, new() { Timeout = timeout });
                return (SendOutcome.Handled, null);
        }
    }

    private async ValueTask<MessagePayload> ReplyAsync(MessageContext context)
    {
        await RunAsync(context);
        return _calls[NumberOf(context)].Reply;
    }

    private async ValueTask RunAsync(MessageContext context)
    {
        var number = NumberOf(context);
        var call = _calls[number];
        if (call.HasBegun || call.Outcome == SendOutcome.Refused)
        {
            world.Fail(new ViolationException("at most once", $"{call} is handled again, or after its refusal"));
        }

        call.HasBegun = true;
        if (call.Work == Work.Ordered)
        {
            CheckOrder(call, number);
        }

        Running.Add(call);
        await (call.Work == Work.Quick ? Task.CompletedTask : Database);
        await call.To.Process.PassAsync(IsQuick ? 0 : call.Runs);
        if (call.Next is { } next)
        {
            await CallAsync(next);
        }

        Running.Remove(call);
    }

    private void CheckOrder(Call call, int number)
    {
        var key = (call.From, call.To, call.Way);
        if (_latest.GetValueOrDefault(key) > number)
        {
            world.Fail(new ViolationException("order", $"{call} was overtaken"));
        }

        _latest[key] = number;
    }

    public sealed record Call(PlayedSilo From, PlayedSilo To, Way Way, Work Work)
    {
        /// <summary>The seconds that the handler takes.</summary>
        public double Runs { get; init; } = Work == Work.Ordered ? 0.002 : 0.05;

        public double Timeout { get; init; } = OverloadScene.Timeout;

        /// <summary>The call that the handler then makes and awaits.</summary>
        public Call? Next { get; init; }

        public MessagePayload Reply { get; init; } = MessagePayload.Empty;

        public double Began { get; set; }

        public bool HasBegun { get; set; }

        public SendOutcome? Outcome { get; set; }

        public string? Error { get; set; }

        public double Seconds { get; set; }

        public double Ended => Began + Seconds;

        public bool IsHandled => Outcome == SendOutcome.Handled;

        public bool IsRefusedForRoom => Outcome == SendOutcome.Refused && Error!.Contains(Refusal.Overloaded, StringComparison.Ordinal);
    }
}
