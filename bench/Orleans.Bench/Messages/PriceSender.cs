using System.Diagnostics;
using Gossip;
using Orleans.Placement;

namespace Orleans.Bench.Messages;

/// <summary>A grain that sends to all silos, its own included. A message counts when every silo has handled it.</summary>
public interface IPriceSender : IGrainWithIntegerCompoundKey
{
    /// <summary>Sends one message after the other for some time, and returns their number.</summary>
    Task<long> SendAsync(Side side, Work work, TimeSpan time);

    /// <summary>Sends a burst to one other silo, with a <see cref="Block"/> in its middle. Returns the milliseconds until all others are answered.</summary>
    Task<double> SendAroundBlockAsync(Side side);
}

[PreferLocalPlacement]
internal sealed class PriceSender(IGossipMessaging messaging, IClusterMembershipService membership, ILocalSiloDetails local) : Grain, IPriceSender
{
    public const string Tag = "web";

    private const int Neighbours = 8;

    private static readonly PriceChanged Price = new("espresso-beans-1kg", 18.90m);
    private static readonly PriceToNote Note = new(Price.Product, Price.Price);
    private static readonly PriceList Prices = new([.. Enumerable.Range(0, 30).Select(static i => new PriceChanged($"espresso-beans-{i}kg", Price.Price * i))]);
    private static readonly Block Block = new(TimeSpan.FromMilliseconds(100));

    private readonly SiloAddress[] _silos = [.. membership.CurrentSnapshot.Members.Keys];

    private IPriceService[] Services => field ??= Array.ConvertAll(_silos, new PriceServices(ServiceProvider).Of);

    /// <summary>Lets several grains of this silo send at the same time, and returns the number of their messages.</summary>
    public static async Task<long> PlayAsync(IGrainFactory grains, string silo, Round round)
    {
        var senders = Enumerable.Range(0, round.Shape.AtATime).Select(key => grains.GetGrain<IPriceSender>(key, silo, grainClassNamePrefix: null));
        var counts = await Task.WhenAll(senders.Select(sender => sender.SendAsync(round.Side, round.Shape.Work, round.Time)));
        return counts.Sum();
    }

    public async Task<long> SendAsync(Side side, Work work, TimeSpan time)
    {
        var count = 0L;
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < time; count++)
        {
            Prepare(work);
            if (side == Side.Gossip)
            {
                Check(await SendToTagAsync(work));
            }
            else
            {
                await CallServicesAsync(work);
            }
        }

        return count;
    }

    public async Task<double> SendAroundBlockAsync(Side side)
    {
        var other = Array.FindIndex(_silos, silo => !silo.Equals(local.SiloAddress));
        var clock = Stopwatch.StartNew();
        var before = SendNeighbours();
        var blocked = side == Side.Gossip ? SendToOtherAsync(Block) : Services[other].HandleAsync(Block).AsTask();
        var after = SendNeighbours();
        await Task.WhenAll([.. before, .. after]);
        var delay = clock.Elapsed;
        await blocked;
        return delay.TotalMilliseconds;

        Task[] SendNeighbours() =>
            [.. Enumerable.Repeat(Price, Neighbours).Select(price => side == Side.Gossip ? SendToOtherAsync(price) : Services[other].HandleAsync(price).AsTask())];

        async Task SendToOtherAsync<T>(T message) => (await messaging.SendAsync(Target.Silo(_silos[other]), message)).EnsureHandled();
    }

    private static void Prepare(Work work)
    {
        if (work == Work.SleepAndRecord)
        {
            Thread.Sleep(1);
        }
    }

    private ValueTask<SendResult> SendToTagAsync(Work work) => work switch
    {
        Work.List => messaging.SendAsync(Target.Silos(Tag), Prices),
        Work.GrainCall => messaging.SendAsync(Target.Silos(Tag), Note),
        _ when Documents.Find(work) is { } document => messaging.SendAsync(Target.Silos(Tag), document),
        _ => messaging.SendAsync(Target.Silos(Tag), Price),
    };

    private Task CallServicesAsync(Work work) => Task.WhenAll(work switch
    {
        Work.List => Array.ConvertAll(Services, static service => service.HandleAsync(Prices).AsTask()),
        Work.GrainCall => Array.ConvertAll(Services, static service => service.HandleAsync(Note).AsTask()),
        _ when Documents.Find(work) is { } document => CallEach(document),
        _ => Array.ConvertAll(Services, static service => service.HandleAsync(Price).AsTask()),
    });

    private Task[] CallEach(Document document) => Array.ConvertAll(Services, service => service.HandleAsync(document).AsTask());

    private void Check(SendResult result)
    {
        result.EnsureHandled();
        if (!result.Succeeded || result.Targets.Length != _silos.Length)
        {
            throw new InvalidOperationException($"Not all silos have handled the message: {result}");
        }
    }
}
