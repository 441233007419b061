using static Gossip.World.OverloadScene;
using static Gossip.World.OverloadUsers;

namespace Gossip.World;

/// <summary>What takes memory outside a handler's queue: an inbox, replies, and running handlers.</summary>
internal sealed class Hoarders(OverloadScene scene)
{
    private const string Topic = "prices";
    private const double Timeout = OverloadScene.Timeout;

    /// <summary>The seconds in which a client learns of a new subscription.</summary>
    private const double Learning = 5;

    private readonly NodeWorld _world = scene.World;

    public async Task PlayUnreadInboxAsync()
    {
        const int Excess = 20;
        var publisher = _world.Pick(scene.All).Node.Topics;
        await using var inbox = await _world.Pick(scene.All).Node.Topics.OpenInboxAsync(Topic);
        await _world.PassAsync(Learning);
        var capacity = new SubscribeOptions().InboxCapacity;

        // A reader that comes within the timeout misses nothing.
        var burst = Task.WhenAll(Enumerable.Range(0, capacity + Excess).Select(_ => PublishAsync()));
        await _world.PassAsync(_world.Between(1, 0.8 * Timeout));
        await inbox.Take(Excess).CountAsync();
        Demand("waits", Array.TrueForAll(await burst, static outcome => outcome == SendOutcome.Handled), "a publication has not waited for the reader");

        // The inbox is full again. Only the first publication may wait in vain.
        Demand("true outcome", await PublishAsync() != SendOutcome.Handled, "a full inbox has taken a publication");
        var start = _world.Time.Now;
        for (var i = 0; i < Excess; i++)
        {
            Demand("unread inbox", await PublishAsync() == SendOutcome.Refused, $"publication {i} was not refused");
        }

        Demand("unread inbox", (_world.Time.Now - start).TotalSeconds < AtOnce, "the publisher has waited again");

        async Task<SendOutcome> PublishAsync() =>
            (await publisher.PublishAsync(Topic, (int)Work.Quick, MessagePayload.Empty)).Targets.Max(static target => target.Outcome);
    }

    /// <summary>Each inbox stays within its own limits, but together they would take more than the memory allows.</summary>
    public async Task PlayManyInboxesAsync()
    {
        const int Inboxes = 16;
        const int Size = 1 << 20;
        const int PerInbox = Bound / Size;
        const int Stated = (ProcessMemory / 4 / Size) + Inboxes;
        var topics = _world.Pick(scene.Silos).Node.Topics;
        var payload = MessagePayload.FromBytes(new byte[Size]);
        var options = new SendOptions { Timeout = TimeSpan.FromSeconds(1) };

        var sharing = await OpenAsync(_ => Topic);
        await FillAsync(Topic);
        Demand("waits", Array.TrueForAll(sharing, static inbox => inbox.Count == PerInbox), "a publication has counted once for each inbox");
        await CloseAsync(sharing);

        var unread = await OpenAsync(static i => $"unread.{i}");
        for (var i = 0; i < Inboxes; i++)
        {
            await FillAsync($"unread.{i}");
        }

        var held = unread.Sum(static inbox => inbox.Count);
        Demand("bounded", held <= Stated, $"the inboxes hold {held} MiB");

        await using var read = await topics.OpenInboxAsync(Topic);
        var reading = read.Take(PerInbox).CountAsync().AsTask();
        await FillAsync(Topic);
        await _world.PassAsync(AtOnce);
        Demand("delays only its own", reading.IsCompleted, "the reader has missed a publication");

        await CloseAsync(unread);
        await FillAsync(Topic);
        Demand("waits", read.Count == PerInbox, "closed inboxes still take memory");

        Task<TopicInbox[]> OpenAsync(Func<int, string> topicOf) => Task.WhenAll(Enumerable.Range(0, Inboxes).Select(i => topics.OpenInboxAsync(topicOf(i))));

        static Task CloseAsync(TopicInbox[] inboxes) => Task.WhenAll(inboxes.Select(static inbox => inbox.DisposeAsync().AsTask()));

        async Task FillAsync(string topic)
        {
            for (var i = 0; i < PerInbox; i++)
            {
                await topics.PublishAsync(topic, (int)Work.Quick, payload, options);
            }
        }
    }

    /// <summary>The replies exceed what may be under way. <see cref="OverloadUsers"/> checks that no handled request counts as refused.</summary>
    public async Task PlayLargeRepliesAsync()
    {
        var server = _world.Pick(scene.Silos);
        var asker = _world.Pick(scene.All.FindAll(node => node != server));
        var pattern = new Call(asker, server, Way.Request, Work.Plain) { Runs = 1, Reply = MessagePayload.FromBytes(new byte[4_000_000]) };

        var calls = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => scene.Users.CallAsync(pattern with { })));

        var handled = calls.Count(static call => call.IsHandled);
        Demand("bounded", handled < calls.Length, "all replies were kept");
        Demand("waits", handled > calls.Length / 2, $"only {handled} replies arrived");
    }

    public async Task PlayManySubscriptionsAsync()
    {
        const int Subscriptions = 48;
        const int Publications = 256;
        const int StatedHandlers = ProcessMemory / (32 * 1024);
        var subscriber = _world.Pick(scene.All).Node;
        var publisher = _world.Pick(scene.All).Node;
        var database = new TaskCompletionSource();
        var begun = 0;
        var subscriptions = await Task.WhenAll(Enumerable.Range(0, Subscriptions).Select(_ => subscriber.Topics.SubscribeAsync(Topic, (_, _) =>
        {
            begun++;
            return new(database.Task);
        })));
        await _world.PassAsync(Learning);

        var publishing = Task.WhenAll(
            Enumerable.Range(0, Publications).Select(_ => publisher.Topics.PublishAsync(Topic, (int)Work.Quick, MessagePayload.Empty).AsTask()));
        await _world.PassAsync(AtOnce);
        Demand("bounded", begun <= StatedHandlers, $"{begun} handlers run at once");
        var others = await scene.Users.CallAsync(_world.Pick(scene.All), _world.Pick(scene.Silos), Work.Quick, count: 10);
        Demand("delays only its own", others, static call => call is { IsHandled: true, Seconds: < AtOnce });
        database.SetResult();

        Demand("waits", (await publishing).All(static result => result.Succeeded) && begun == Subscriptions * Publications, $"{begun} handlers have run");
        await Task.WhenAll(subscriptions.Select(static subscription => subscription.DisposeAsync().AsTask()));
    }
}
