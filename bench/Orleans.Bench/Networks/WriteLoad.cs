using System.Collections.Concurrent;
using System.Diagnostics;
using System.Security.Cryptography;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Bench.Calls;
using Orleans.Runtime.Placement;

namespace Orleans.Bench.Networks;

internal enum WriteTarget
{
    Store,
    Etcd,
    Grain,
}

/// <summary>The milliseconds of each call that succeeded, and the number of failed calls and lost locks.</summary>
internal sealed record WriteResult(double[] Times, int Failures);

/// <summary>Writes of one silo. A silo that writes to the store holds a lock meanwhile.</summary>
internal sealed record WriteLoad(int Bytes, int Callers = 1, int PauseMs = 0)
{
    public const string EtcdUrl = "http://127.0.0.1:2379";

    /// <summary>It has the timeout of the store.</summary>
    private static readonly HttpClient Etcd = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(5) };

    public WriteTarget Target { get; init; }

    public int Seconds { get; init; } = 20;

    public int Keys { get; init; } = 8;

    public int MaxCalls { get; init; } = int.MaxValue;

    public async Task<WriteResult> RunAsync(IServiceProvider services)
    {
        var silo = services.GetRequiredService<ILocalSiloDetails>();
        var write = CreateCall(services, silo.SiloAddress, RandomNumberGenerator.GetBytes(Bytes));
        await using var held = Target == WriteTarget.Store ? await services.GetRequiredService<GossipNode>().Locks.AcquireAsync(silo.Name) : null;
        var times = new ConcurrentQueue<double>();
        var clock = Stopwatch.StartNew();
        var calls = 0;
        var failures = 0;
        await Task.WhenAll(Enumerable.Range(0, Callers).Select(_ => CallAsync()));
        return new WriteResult([.. times], failures + (held is { IsHeld: false } ? 1 : 0));

        async Task CallAsync()
        {
            while (clock.Elapsed.TotalSeconds < Seconds && Interlocked.Increment(ref calls) is var number && number <= MaxCalls)
            {
                var began = clock.Elapsed;
                var call = write($"{silo.Name}/{Bytes}/{number % Keys}");
                await call.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (call.IsCompletedSuccessfully)
                {
                    times.Enqueue((clock.Elapsed - began).TotalMilliseconds);
                }
                else
                {
                    Interlocked.Increment(ref failures);
                }

                await Task.Delay(Random.Shared.Next(PauseMs / 2, PauseMs * 3 / 2));
            }
        }
    }

    private static async Task PutAsync(string key, byte[] value)
    {
        using var response = await Etcd.PostAsJsonAsync($"{EtcdUrl}/v3/kv/put", new { key = System.Text.Encoding.UTF8.GetBytes(key), value });
        response.EnsureSuccessStatusCode();
    }

    private Func<string, Task> CreateCall(IServiceProvider services, SiloAddress self, byte[] value)
    {
        switch (Target)
        {
            case WriteTarget.Store:
                var store = services.GetRequiredService<GossipNode>().Store;
                return key => store.SetAsync(key, value);
            case WriteTarget.Etcd:
                return key => PutAsync(key, value);
            default:
                var other = services.GetRequiredService<IClusterMembershipService>().CurrentSnapshot.Members.Keys.First(silo => !silo.Equals(self));
                RequestContext.Set(IPlacementDirector.PlacementHintKey, other);
                var grain = services.GetRequiredService<IGrainFactory>().GetGrain<IEchoGrain>(self.Endpoint.Port);
                return _ => grain.TakeAsync(value);
        }
    }
}
