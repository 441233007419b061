using System.Net;
using System.Reflection;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Storage;

namespace Gossip.SiloProgram.Survey;

/// <summary>Runs one silo with default settings on a data directory, and keeps each sample both as a grain's state and as an entry.</summary>
internal sealed class SurveyProgram(IGrainStorage storage, IGossipStore store)
{
    private const string State = "state";
    private const string Entry = "entry";

    public static async Task RunAsync(string arguments)
    {
        var settings = JsonSerializer.Deserialize<SurveyProtocol>(arguments)!;
        using var silo = await BuildSilo(settings).StartAsync();
        var program = new SurveyProgram(silo.Services.GetRequiredKeyedService<IGrainStorage>(State), silo.Services.GetRequiredService<IGossipStore>());
        foreach (var (way, sample) in new[] { State, Entry }.SelectMany(static _ => SurveySample.All, static (way, sample) => (way, sample)))
        {
            if (settings.Writes is { } written)
            {
                await program.CallAsync(nameof(WriteAsync), sample, way, written);
            }

            foreach (var shelf in settings.Reads)
            {
                var outcome = await sample.JudgeAsync(() => program.CallAsync(nameof(ReadAsync), sample, way, shelf));
                Console.WriteLine(JsonSerializer.Serialize(new SurveyReading(shelf, way, sample.Name, outcome)));
            }
        }

        await silo.StopAsync();
    }

    private static IHostBuilder BuildSilo(SurveyProtocol settings) => new HostBuilder().UseOrleans(silo => silo
        .ConfigureEndpoints(IPAddress.Loopback, settings.Ports[0], settings.Ports[1])
        .UseGossipClustering(options =>
        {
            options.BindAddress = $"127.0.0.1:{settings.Ports[2]}";
            options.Table = new() { Founding = TableFounding.Single, DataDirectory = settings.DataDirectory, OperationTimeout = TimeSpan.FromMinutes(2) };
        })
        .AddGossipGrainStorage(State)
        .Services.KeepGrainsBeside(typeof(SurveyProgram)));

    private Task<object?> CallAsync(string name, SurveySample sample, string way, string shelf)
    {
        var method = typeof(SurveyProgram).GetMethod(name, BindingFlags.Instance | BindingFlags.NonPublic)!;
        return (Task<object?>)method.MakeGenericMethod(sample.Type).Invoke(this, [sample, way, GrainId.Create(shelf, sample.Name)])!;
    }

    private async Task<object?> WriteAsync<T>(SurveySample sample, string way, GrainId key)
    {
        var value = (T)sample.Create();
        try
        {
            await (way == State ? storage.WriteStateAsync(State, key, new GrainState<T>(value)) : store.SetAsync($"{key}", value));
        }
        catch (Exception e) when (e is not TimeoutException)
        {
            await Console.Error.WriteLineAsync($"{way} {key}: {e.Message}"); // a reader finds nothing, and so learns of the refusal
        }

        return null;
    }

    private async Task<object?> ReadAsync<T>(SurveySample _, string way, GrainId key)
    {
        if (way == Entry)
        {
            return await store.GetAsync<T>($"{key}");
        }

        var state = new GrainState<T>();
        await storage.ReadStateAsync(State, key, state);
        return state.RecordExists ? state.State : null;
    }
}
