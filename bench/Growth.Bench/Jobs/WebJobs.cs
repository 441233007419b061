using Gossip;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using static Growth.Bench.Job;

namespace Growth.Bench.Jobs;

/// <summary>SignalR and the cache. All clients of SignalR are on one server, and another one sends.</summary>
internal static class WebJobs
{
    private const string Everyone = "everyone";

    private static readonly Way[] OfWeb = [Way.Web];

    public static IEnumerable<Job> All =>
    [
        new("N clients connect, join two groups and leave", 650, Need.Linear, OfWeb, static (site, size) =>
            Cost.OfAsync(() => BesideClientsAsync(site, size, static (_, _) => Task.CompletedTask))),
        new("50 messages to a group of N", 650, Need.Linear, OfWeb, static (site, size) =>
            BesideClientsAsync(site, size, (clients, expect) => SendAsync(50, _ => clients.Group(Everyone), () => expect(50 * size)))),
        new("500 messages to a group of one, beside N clients", 650, Need.Flat, OfWeb, static (site, size) =>
            BesideClientsAsync(site, size, (clients, expect) => SendAsync(500, i => clients.Group($"room{i % size}"), () => expect(500)))),
        new("500 messages to a user, beside N clients", 650, Need.Flat, OfWeb, static (site, size) =>
            BesideClientsAsync(site, size, (clients, expect) => SendAsync(500, i => clients.User($"user{i % size}"), () => expect(500)))),
        new("cache N values, and remove their tag", 800, Need.Linear, OfWeb, static (site, size) =>
            Cost.OfAsync(() => BesideValuesAsync(site, size, static (_, _) => Task.CompletedTask))),
        new("200 removals of a tag of one, beside N values", 800, Need.Flat, OfWeb, static (site, size) =>
            BesideValuesAsync(site, size, static (cache, name) => RepeatAsync(200, i => cache.RemoveByTagAsync(name + i).AsTask()))),
    ];

    private static async Task SendAsync(int count, Func<int, IClientProxy> recipients, Func<Task> arrival)
    {
        await RepeatAsync(count, i => recipients(i).SendAsync("said", "hello"));
        await arrival();
    }

    /// <summary>The work gets the sender's clients, and a function that waits until a number of messages has arrived.</summary>
    private static async Task<Cost> BesideClientsAsync(Site site, int size, Func<IHubClients, Func<int, Task>, Task> work)
    {
        var name = site.NewName();
        var manager = site.Serving.GetRequiredService<HubLifetimeManager<Chat>>();
        var clients = site.Calling.GetRequiredService<IHubContext<Chat>>().Clients;
        var arrived = 0;
        var connections = await ManyAsync(size, async i =>
        {
            var context = new DefaultConnectionContext(name + i) { Transport = new DiscardingPipe(() => Interlocked.Increment(ref arrived) > 0) };
            var connection = new HubConnectionContext(context, new(), NullLoggerFactory.Instance)
            {
                Protocol = site.Serving.GetRequiredService<IHubProtocol>(),
                UserIdentifier = $"user{i}",
            };
            await manager.OnConnectedAsync(connection);
            await manager.AddToGroupAsync(connection.ConnectionId, Everyone);
            await manager.AddToGroupAsync(connection.ConnectionId, $"room{i}");
            return connection;
        });
        var cost = await Cost.OfAsync(() => work(clients, count => UntilAsync(() => Volatile.Read(ref arrived) >= count)));
        await ManyAsync(size, i => manager.OnDisconnectedAsync(connections[i]));
        await UntilAsync(() => site.Calling.GetRequiredService<IHubPresence<Chat>>().List().Count == 0);
        return cost;
    }

    private static async Task<Cost> BesideValuesAsync(Site site, int size, Func<HybridCache, string, Task> work)
    {
        var name = site.NewName();
        var cache = site.Calling.GetRequiredService<HybridCache>();
        await ManyAsync(size, i => cache.GetOrCreateAsync(name + i, static _ => ValueTask.FromResult("a value"), tags: [name, name + i]).AsTask());
        var cost = await Cost.OfAsync(() => work(cache, name));
        await cache.RemoveByTagAsync(name);
        return cost;
    }

    private sealed class Chat : Hub;
}
