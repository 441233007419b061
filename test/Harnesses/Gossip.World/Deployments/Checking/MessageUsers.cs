namespace Gossip.World;

/// <summary>
/// Users that send and publish. A reliable message is handled once or reported, and one cut link delays it by at most 3 s. A client misses no publication
/// while members only start and stop.
/// </summary>
internal sealed class MessageUsers(NodeWorld world, Faults faults, RegisterLedger registers)
{
    private const int Type = 200;
    private const int StepsBetweenPublications = 50;
    private const string Topic = "news";

    private static readonly TimeSpan LongestDelay = TimeSpan.FromSeconds(3);

    /// <summary>How long a process must have run before the promises about time and completeness apply to it.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(4);

    /// <summary>How long the effects of a fault may outlast it.</summary>
    private static readonly TimeSpan Aftermath = TimeSpan.FromSeconds(40);

    private readonly HashSet<(long Number, NodeProcess? Subscriber)> _begun = [];
    private readonly HashSet<long> _finished = [];
    private readonly Dictionary<NodeProcess, TimeSpan> _subscribedAt = [];
    private readonly HashSet<NodeProcess> _joined = [];
    private readonly HashSet<NodeProcess> _listedByProxy = []; // when a subscription was confirmed
    private long _lastNumber;

    /// <summary>The members through which clients subscribe.</summary>
    private List<NodeProcess> Proxies => Members(static member => member.Node.Topics.SubscriptionCount > 0);

    public void AddHandlers(NodeProcess process) => process.Node.Messages.Handle(Type, (context, token) => HandleAsync(process, context, null, token));

    public async Task SendAsync(NodeProcess sender)
    {
        if (Members(member => member != sender) is not { Count: > 0 } others)
        {
            return;
        }

        var (receiver, sentAt) = (world.Pick(others), world.Time.Now);
        var isHandled = await TrySendAsync(sender, receiver);
        var settled = Members(member => member.RunningSince < sentAt - Settling && sender.Node.View.Find(member.Node.Id)?.Instance == member.Node.Instance);
        var (cuts, all) = (faults.CountSince(sentAt - Aftermath, FaultKinds.Link), faults.CountSince(sentAt - Aftermath, FaultKinds.All));
        var isPromised = cuts == all && cuts <= 1 && settled.Count >= 2 + cuts && settled.Contains(sender) && settled.Contains(receiver);
        var isPrompt = isHandled && world.Time.Now - sentAt <= LongestDelay;
        if (isPrompt || !isPromised)
        {
            return;
        }

        var hasRelay = settled.Except([sender, receiver]).Any(third => !HaveOtherTables(third, sender) && !HaveOtherTables(third, receiver));
        if (cuts == 1 && registers.MayBeSplit && !hasRelay)
        {
            world.Excuses.Add(Excuse.NoRelay);
            return;
        }

        var outcome = $"{(isHandled ? "is handled" : "fails")} after {(world.Time.Now - sentAt).TotalSeconds:F1} s";
        throw new ViolationException("delay", $"a message from {sender} to {receiver} {outcome}, with {cuts} cut links");
    }

    public async Task<bool> TrySendAsync(NodeProcess sender, NodeProcess receiver)
    {
        var number = ++_lastNumber;
        var result = await sender.Node.Messages.SendAsync(Target.Node(receiver.Node.Id), Type, ToPayload(number));
        world.Counts.Count(result.Succeeded ? Happening.Handled : Happening.Failed);
        return !result.Succeeded || _finished.Contains(number)
            ? result.Succeeded
            : throw new ViolationException("truth", $"{sender} reports a message as handled, but {receiver} has not handled it");
    }

    public async Task PublishOrSubscribeAsync(NodeProcess process)
    {
        if (process.Node.Options.Client && !_subscribedAt.ContainsKey(process))
        {
            await process.Node.Topics.SubscribeAsync(Topic, (context, token) => HandleAsync(process, context, process, token));
            _subscribedAt[process] = world.Time.Now;
            var proxies = Proxies;
            _listedByProxy.UnionWith(Members(member => proxies.Exists(proxy => Lists(proxy, member))));
        }
        else if (!process.Node.Options.Client && _subscribedAt.Count > 0)
        {
            // A handover is over in milliseconds, so publications are frequent while a member stops.
            for (var step = 0; step < StepsBetweenPublications && process is { IsRunning: true, HasYielded: false }; step++)
            {
                if (step == 0 || world.Processes.Exists(static other => other is { IsEnding: true, Ended.IsCompleted: false, Time.IsPaused: false }))
                {
                    world.Watch(PublishAsync(process));
                }

                await process.PassAsync(0.02);
            }
        }
    }

    private static MessagePayload ToPayload(long number) => MessagePayload.FromBytes(BitConverter.GetBytes(number));

    private static bool HaveOtherTables(NodeProcess one, NodeProcess other) =>
        one.Node.TableOrNull?.Agreement.Engine.HistoryId != other.Node.TableOrNull?.Agreement.Engine.HistoryId;

    private static bool KnowCommonMember(NodeProcess publisher, NodeProcess client) =>
        publisher.Node.View.Present.Any(member => client.Node.View.Find(member.Id)?.Instance == member.Instance);

    private static bool Lists(NodeProcess viewer, NodeProcess member) => viewer.Node.View.Find(member.Node.Id)?.Instance == member.Node.Instance;

    /// <summary>A client can know the members of two clusters that have not met. It subscribes in only one of them.</summary>
    private bool IsApartFromProxies(NodeProcess publisher)
    {
        var proxies = Proxies;
        var knowsProxy = proxies.Exists(proxy => Lists(publisher, proxy));
        return proxies.Count > 0 && !knowsProxy && !_listedByProxy.Contains(publisher);
    }

    private async Task PublishAsync(NodeProcess publisher)
    {
        var (number, sentAt) = (++_lastNumber, world.Time.Now);
        if (_subscribedAt.Keys.Any(client => KnowCommonMember(publisher, client)) && !IsApartFromProxies(publisher))
        {
            _joined.Add(publisher);
        }

        var hadJoined = _joined.Contains(publisher);
        await ((Task)publisher.Node.Topics.PublishAsync(Topic, Type, ToPayload(number)).AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.Delay(LongestDelay, world.Time);

        // If the publisher has run since before the subscription, the client has always had a member to turn to.
        foreach (var (client, since) in _subscribedAt.Where(subscriber => subscriber.Value < sentAt && subscriber.Value > publisher.RunningSince))
        {
            if (_begun.Contains((number, client)))
            {
                world.Counts.Count(Happening.Published);
            }
            else if (publisher.IsRunning && client.IsRunning)
            {
                world.Excuses.Add(FindExcuseForMiss(hadJoined, since)
                    ?? throw new ViolationException("publications", $"{client} misses what {publisher} has published at {sentAt.TotalSeconds:F3} s"));
            }
        }
    }

    private Excuse? FindExcuseForMiss(bool hadJoined, TimeSpan subscribedAt)
    {
        if (!hadJoined)
        {
            return Excuse.UnjoinedPublisher;
        }

        var hasFailed = registers.MayBeSplit || registers.HasBegunAnew || faults.CountSince(subscribedAt, FaultKinds.All) > 0;
        return hasFailed ? Excuse.MissedAfterFailure : null;
    }

    private List<NodeProcess> Members(Predicate<NodeProcess> filter) =>
        world.Processes.FindAll(process => process is { IsRunning: true, Node.Options.Client: false } && filter(process));

    private async ValueTask HandleAsync(NodeProcess process, MessageContext context, NodeProcess? subscriber, CancellationToken token)
    {
        var number = BitConverter.ToInt64(context.ReadBytes().Span);
        if (!_begun.Add((number, subscriber)))
        {
            world.Fail(new ViolationException("once", $"{process} handles {(subscriber is null ? "message" : "publication")} {number} a second time"));
        }

        await Task.Delay(TimeSpan.FromSeconds(faults.HandlerTime), process.Time, token);
        _finished.Add(number);
    }
}
