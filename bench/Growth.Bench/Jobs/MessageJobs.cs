using Gossip;
using static Growth.Bench.Job;

namespace Growth.Bench.Jobs;

/// <summary>Messages, topics, streams, tags and metadata.</summary>
internal static class MessageJobs
{
    private const int StreamType = 128;

    public static IEnumerable<Job> All =>
    [
        new("20 requests with N records", 700, Need.Linear, OfNodes, RequestListsAsync),
        new("N requests at once", 1100, Need.Linear, OfNodes, RequestAtOnceAsync),
        new("500 sends by tag, beside N tags and keys", 45, Need.Flat, OfNodes, SendByTagAsync) { MaxSize = 45 },
        new("500 updates of metadata, beside N tags and keys", 45, Need.Flat, [Way.Library, Way.Silo], UpdateMetadataAsync) { MaxSize = 45 },
        new("subscribe to N topics", 350, Need.Linear, OfNodes, SubscribeAsync),
        new("500 publications, beside N topics", 350, Need.Flat, OfNodes, PublishAsync),
        new("a stream of N times 64 KiB", 130, Need.Linear, OfNodes, StreamAsync),
    ];

    private static async Task<Cost> RequestListsAsync(Site site, int size)
    {
        var lines = Enumerable.Range(0, size).Select(static i => new Line($"item {i}", i)).ToList();
        using var handler = site.Server.Messages.HandleRequest<Order, int>(static (order, _, _) => new(order.Lines.Count));
        return await Cost.OfAsync(() => RepeatAsync(20, _ => site.Caller.Messages.RequestAsync<Order, int>(site.Server.Id, new Order(lines))));
    }

    private static async Task<Cost> RequestAtOnceAsync(Site site, int size)
    {
        using var handler = site.Server.Messages.HandleRequest<Line, int>(static (line, _, _) => new(line.Count));
        var retried = new RequestOptions { IsIdempotent = true, Timeout = TimeSpan.FromMinutes(1) };
        return await Cost.OfAsync(() => Task.WhenAll(Enumerable.Range(0, size)
            .Select(i => site.Caller.Messages.RequestAsync<Line, int>(site.Server.Id, new Line("tea", i), retried))));
    }

    private static Task<Cost> SendByTagAsync(Site site, int size) => BesideTagsAsync(site, size, async tag =>
    {
        using var handler = site.Server.Messages.Handle<Line>(static (_, _, _) => default);
        await RepeatAsync(500, async i => (await site.Caller.Messages.SendAsync(Target.Tag(tag), new Line("tea", i))).EnsureHandled());
    });

    private static Task<Cost> UpdateMetadataAsync(Site site, int size) =>
        BesideTagsAsync(site, size, _ => RepeatAsync(500, i => site.Server.SetMetadataAsync("load", (long)i)));

    private static async Task<Cost> BesideTagsAsync(Site site, int size, Func<string, Task> work)
    {
        var name = site.NewName();
        var names = Enumerable.Range(0, size).Select(i => name + i).ToList();
        await site.Server.UpdateAsync(update => names.ForEach(each => update.AddTag(each).Set(each, 1)));
        await UntilAsync(() => site.Caller.View.WithTag(names[^1]).Any());
        var cost = await Cost.OfAsync(() => work(names[^1]));
        await site.Server.UpdateAsync(update => names.ForEach(each => update.RemoveTag(each).Delete(each)));
        return cost;
    }

    private static Task<Cost> SubscribeAsync(Site site, int size) => Cost.OfAsync(async () => await EndAsync(await OpenAsync(site, site.NewName(), size)));

    private static async Task<Cost> PublishAsync(Site site, int size)
    {
        var name = site.NewName();
        var subscriptions = await OpenAsync(site, name, size);
        var cost = await Cost.OfAsync(() => RepeatAsync(500, i => site.Server.Topics.PublishAsync($"{name}.{i % Math.Min(size, 20)}", "tea").AsTask()));
        await EndAsync(subscriptions);
        return cost;
    }

    private static Task<IAsyncDisposable[]> OpenAsync(Site site, string name, int count) =>
        ManyAsync<IAsyncDisposable>(count, async i => await site.Caller.Topics.SubscribeAsync<string>($"{name}.{i}", static (_, _, _) => default));

    private static Task EndAsync(IAsyncDisposable[] subscriptions) => ManyAsync(subscriptions.Length, i => subscriptions[i].DisposeAsync().AsTask());

    private static async Task<Cost> StreamAsync(Site site, int size)
    {
        var block = new byte[64 * 1024];
        using var handler = site.Server.Streams.Handle(StreamType, static async (stream, token) => await stream.Input.CopyToAsync(Stream.Null, token));
        return await Cost.OfAsync(async () =>
        {
            await using var stream = await site.Caller.Streams.OpenAsync(site.Server.Id, StreamType);
            await RepeatAsync(size, _ => stream.Output.WriteAsync(block).AsTask());
            await stream.Output.CompleteAsync();
            await stream.Input.CopyToAsync(Stream.Null);
        });
    }
}

[GenerateSerializer]
internal sealed record Line(string Item, int Count);

[GenerateSerializer]
internal sealed record Order(List<Line> Lines);
