using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans.Streams;

namespace Gossip.SiloProgram.Streams;

/// <summary>Runs a role of <see cref="StreamProtocol"/>. Its further arguments are settings.</summary>
internal static class StreamProgram
{
    public const string Provider = "events";

    /// <summary>Streams with an even number have an implicit subscriber, and the others an explicit one.</summary>
    public static IAsyncStream<int> StreamOf(IStreamProvider provider, long key) => provider.GetStream<int>(key % 2 == 0 ? Provider : "explicit", key);

    public static async Task RunAsync(string role, string[] settings)
    {
        var builder = Host.CreateApplicationBuilder(settings);
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        _ = role == StreamProtocol.Silo
            ? builder.UseOrleans(static silo => silo.UseGossipClustering().AddGossipStreams(Provider))
            : builder.UseOrleansClient(static client => client.UseGossipClustering().AddGossipStreams(Provider));
        builder.Services.KeepGrainsBeside(typeof(StreamProgram));
        using var host = builder.Build();
        await host.StartAsync();
        var stopping = host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        var client = host.Services.GetRequiredService<IClusterClient>();
        var streams = Enumerable.Range(0, role == StreamProtocol.Silo ? 0 : StreamProtocol.StreamCount).ToList();
        await Task.WhenAll(streams.Where(static key => key % 2 == 1).Select(key => client.GetGrain<INumberReader>(key).SubscribeAsync()));
        Console.WriteLine(StreamProtocol.Started);
        await Task.WhenAll(streams.Select(key => PublishAsync(StreamOf(client.GetStreamProvider(Provider), key), key, stopping)));
        await host.WaitForShutdownAsync();
    }

    /// <summary>Repeats an event until it is acknowledged, so each number must be handled.</summary>
    private static async Task PublishAsync(IAsyncStream<int> stream, int key, CancellationToken stopping)
    {
        for (var number = 0; !stopping.IsCancellationRequested;)
        {
            try
            {
                await stream.OnNextAsync(number);
                Console.WriteLine($"{StreamProtocol.Acknowledged} {key} {number++}");
            }
            catch (CoordinationUnavailableException e)
            {
                Console.WriteLine(e.Message);
            }

            await Task.Delay(100, CancellationToken.None);
        }
    }
}

internal interface INumberReader : IGrainWithIntegerKey
{
    Task SubscribeAsync();
}

[ImplicitStreamSubscription(StreamProgram.Provider)]
internal sealed class NumberReader : Grain, INumberReader
{
    private IAsyncStream<int> Stream => StreamProgram.StreamOf(this.GetStreamProvider(StreamProgram.Provider), this.GetPrimaryKeyLong());

    public override async Task OnActivateAsync(CancellationToken cancellationToken)
    {
        if (this.GetPrimaryKeyLong() % 2 == 0)
        {
            await SubscribeAsync();
            return;
        }

        foreach (var subscription in await Stream.GetAllSubscriptionHandles())
        {
            await subscription.ResumeAsync(OnNumberAsync);
        }
    }

    public Task SubscribeAsync() => Stream.SubscribeAsync(OnNumberAsync);

    /// <summary>It takes a while, so that each fault finds events in flight.</summary>
    private async Task OnNumberAsync(int number, StreamSequenceToken? token)
    {
        await Task.Delay(30);
        Console.WriteLine($"{StreamProtocol.Handled} {this.GetPrimaryKeyLong()} {number} {TimeProvider.System.GetTimestamp()}");
    }
}
