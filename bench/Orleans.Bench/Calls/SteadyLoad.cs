using System.Collections.Concurrent;
using System.Diagnostics;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Bench.Messages;

namespace Orleans.Bench.Calls;

/// <summary>What became of a <see cref="SteadyLoad"/> after its first two timeouts.</summary>
/// <param name="Successes">The calls a second that succeeded.</param>
/// <param name="FailureSeconds">The median time until a call failed, or null.</param>
/// <param name="LaterSeconds">The time of one more call, a timeout after the load. Null if it failed.</param>
internal sealed record SteadyResult(double Successes, double? FailureSeconds, double? LaterSeconds);

/// <summary>Calls to the other silo at a fixed multiple of what its <see cref="SlowDatabase"/> can finish. None is repeated.</summary>
internal sealed record SteadyLoad(Side Side, int Factor)
{
    /// <summary>Orleans' default. Messages end a second sooner.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan Measured = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(10);

    public async Task<SteadyResult> SendAsync(IServiceProvider services)
    {
        var call = Prepare(services);
        var measuredFrom = 2 * Timeout;
        var end = measuredFrom + Measured;
        var failures = new ConcurrentQueue<double>();
        var successes = 0;
        var clock = Stopwatch.StartNew();
        for (var sent = 0; clock.Elapsed < end; await Task.Delay(Step))
        {
            for (; sent < clock.Elapsed.TotalSeconds * Factor * SlowDatabase.Capacity; sent++)
            {
                _ = CountAsync();
            }
        }

        await Task.Delay(Timeout);
        var laterAt = clock.Elapsed;
        double? later = await call() ? (clock.Elapsed - laterAt).TotalSeconds : null;
        return new(successes / Measured.TotalSeconds, failures.IsEmpty ? null : failures.Order().ElementAt(failures.Count / 2), later);

        async Task CountAsync()
        {
            var began = clock.Elapsed;
            var hasSucceeded = await call();
            var ended = clock.Elapsed;
            if (ended < measuredFrom || ended >= end)
            {
                return;
            }

            if (hasSucceeded)
            {
                Interlocked.Increment(ref successes);
            }
            else
            {
                failures.Enqueue((ended - began).TotalSeconds);
            }
        }
    }

    private Func<Task<bool>> Prepare(IServiceProvider services)
    {
        var message = new PriceToStore("espresso-beans-1kg", 12);
        if (Side == Side.Gossip)
        {
            var messaging = services.GetRequiredService<IGossipMessaging>();
            return async () => (await messaging.SendAsync(Target.Tag(PriceSender.Tag), message)).Succeeded;
        }

        var own = services.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        var other = services.GetRequiredService<IClusterMembershipService>().CurrentSnapshot.Members.Keys.Single(silo => !silo.Equals(own));
        var service = new PriceServices(services).Of(other);
        return async () =>
        {
            try
            {
                await service.HandleAsync(message);
                return true;
            }
            catch (Exception e) when (e is TimeoutException or OrleansException)
            {
                return false;
            }
        };
    }
}
