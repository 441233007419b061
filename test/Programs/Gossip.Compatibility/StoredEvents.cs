using System.Collections.Concurrent;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Streams;
using Orleans.Streams.Core;

namespace Gossip.Compatibility;

/// <summary>What version 0.14 added to a silo's store: undelivered events, the rows of its pulling agents, and enums by name.</summary>
internal sealed class StoredEvents
{
    public const string Provider = "events";
    public const string Implicit = "stored-orders";
    public const string Explicit = "stored-notes";

    /// <summary>The number of implicit streams, which each get the numbers 0 to 2.</summary>
    public const int Streams = 10;

    /// <summary>The consumers wait for it.</summary>
    public Task Gate { get; init; } = Task.CompletedTask;

    /// <summary>A line for each event that has reached a consumer: its key, the number, and the publisher's user.</summary>
    public ConcurrentQueue<string> Arrived { get; } = [];

    /// <summary>Returns a line with a backup, and one for each file.</summary>
    public static async Task<string[]> WriteAsync(string directory)
    {
        var gate = new TaskCompletionSource();
        var events = new StoredEvents { Gate = gate.Task };
        List<string> lines = [];
        await using (var silo = await events.StartAsync(directory))
        {
            await silo.Node.Store.SetAsync("ticket", new Ticket(Urgency.High));
            await PublishAsync(silo.Services.GetRequiredService<IClusterClient>());
            while (events.Arrived.Count <= Streams)
            {
                await Task.Delay(100);
            }

            using var backup = new MemoryStream();
            await silo.Node.Store.ExportAsync(backup);
            lines.Add($"backup {Convert.ToBase64String(backup.ToArray())}");
            lines.AddRange(StoredSilo.Pack(directory, "coordination")); // as a crash leaves it
            gate.SetResult();
        }

        return [.. lines, .. StoredSilo.Pack(directory, "")];
    }

    public Task<StoredSilo> StartAsync(string directory) =>
        StoredSilo.StartAsync(directory, services => services.AddSingleton(this), static silo => silo.AddGossipStreams(Provider));

    private static async Task PublishAsync(IClusterClient client)
    {
        await client.GetGrain<IStoredReader>("reader").SubscribeAsync();
        var provider = client.GetStreamProvider(Provider);
        var streams = Enumerable.Range(0, Streams).Select(key => provider.GetStream<int>(Implicit, $"{key}")).Append(provider.GetStream<int>(Explicit, "all"));
        RequestContext.Set("user", "eve");
        foreach (var stream in streams)
        {
            await stream.OnNextAsync(0);
            await stream.OnNextBatchAsync([1, 2]);
        }
    }

    [JsonConverter(typeof(JsonStringEnumConverter<Urgency>))]
    internal enum Urgency
    {
        Low,
        High,
    }

    internal sealed record Ticket(Urgency Urgency);
}

internal interface IStoredReader : IGrainWithStringKey
{
    Task SubscribeAsync();
}

[GrainType("stored-reader"), ImplicitStreamSubscription(StoredEvents.Implicit)]
internal sealed class StoredReader(StoredEvents events) : Grain, IStoredReader, IStreamSubscriptionObserver
{
    public Task SubscribeAsync() => this.GetStreamProvider(StoredEvents.Provider).GetStream<int>(StoredEvents.Explicit, "all").SubscribeAsync(OnNumberAsync);

    public Task OnSubscribed(IStreamSubscriptionHandleFactory handleFactory) => handleFactory.Create<int>().ResumeAsync(OnNumberAsync);

    private Task OnNumberAsync(int number, StreamSequenceToken? token)
    {
        events.Arrived.Enqueue($"{this.GetPrimaryKeyString()} {number} {RequestContext.Get("user")}");
        return events.Gate;
    }
}
