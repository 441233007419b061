using System.Diagnostics;
using Gossip;
using Orleans.Placement;
using Orleans.Runtime.Services;

namespace Orleans.Bench.Comparison;

/// <summary>A grain that sends one message after the other to all silos, its own included. A message counts when every silo has handled it.</summary>
public interface IPriceSender : IGrainWithIntegerKey
{
    /// <summary>Sends to the tag for some time, and returns the number of messages.</summary>
    Task<long> SendToTagAsync(TimeSpan time);

    /// <summary>Does the same with concurrent calls of a grain service.</summary>
    Task<long> CallServicesAsync(TimeSpan time);
}

[PreferLocalPlacement]
internal sealed class PriceSender(IGossipMessaging messaging, IClusterMembershipService membership) : Grain, IPriceSender
{
    public const string Tag = "web";

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(3);

    private readonly SiloAddress[] _silos = [.. membership.CurrentSnapshot.Members.Keys];

    /// <summary>Lets several grains of this silo send at the same time, and returns their messages a second.</summary>
    public static async Task<double> MeasureAsync(IGrainFactory grains, int atATime, Func<IPriceSender, TimeSpan, Task<long>> send)
    {
        var clock = Stopwatch.StartNew();
        var counts = await Task.WhenAll(Enumerable.Range(0, atATime).Select(key => send(grains.GetGrain<IPriceSender>(key), Duration)));
        return counts.Sum() / clock.Elapsed.TotalSeconds;
    }

    public async Task<long> SendToTagAsync(TimeSpan time)
    {
        var count = 0L;
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < time; count++)
        {
            var result = await messaging.SendAsync(Target.Tag(Tag).IncludingSelf(), CreateMessage());
            if (!result.Succeeded || result.Targets.Length != _silos.Length)
            {
                throw new InvalidOperationException($"Not all silos have handled the message: {result}");
            }
        }

        return count;
    }

    public async Task<long> CallServicesAsync(TimeSpan time)
    {
        var (count, targets) = (0L, new Services(ServiceProvider).Of(_silos));
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < time; count++)
        {
            var message = CreateMessage();
            await Task.WhenAll(Array.ConvertAll(targets, target => target.HandleAsync(message).AsTask()));
        }

        return count;
    }

    private static PriceChanged CreateMessage() => new("espresso-beans-1kg", 18.90m);

    private sealed class Services(IServiceProvider services) : GrainServiceClient<IPriceService>(services)
    {
        public IPriceService[] Of(SiloAddress[] silos) => Array.ConvertAll(silos, GetGrainService);
    }
}
