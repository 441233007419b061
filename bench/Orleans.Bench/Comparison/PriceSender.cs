using System.Diagnostics;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Runtime.Services;

namespace Orleans.Bench.Comparison;

/// <summary>Sends messages from one silo to all, itself included. A message counts when every silo has handled it.</summary>
internal sealed class PriceSender(IServiceProvider services) : GrainServiceClient<IPriceService>(services)
{
    public const string Tag = "web";

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(4);

    private readonly IGossipMessaging _messages = services.GetRequiredService<IGossipMessaging>();
    private readonly SiloAddress[] _silos = [.. services.GetRequiredService<IClusterMembershipService>().CurrentSnapshot.Members.Keys];

    public Task<double> SendToTagAsync(int atATime) => MeasureAsync(atATime, async message =>
    {
        var result = await _messages.SendAsync(Target.Tag(Tag).IncludingSelf(), message);
        if (result.Targets.Count(static target => target.Outcome == SendOutcome.Handled) != _silos.Length)
        {
            throw new InvalidOperationException($"Not all silos have handled the message: {result}");
        }
    });

    public Task<double> CallServicesAsync(int atATime)
    {
        var targets = Array.ConvertAll(_silos, GetGrainService);
        return MeasureAsync(atATime, message => Task.WhenAll(Array.ConvertAll(targets, target => target.HandleAsync(message).AsTask())));
    }

    private static async Task<double> MeasureAsync(int atATime, Func<PriceChanged, Task> send)
    {
        var clock = Stopwatch.StartNew();
        var counts = await Task.WhenAll(Enumerable.Range(0, atATime).Select(_ => Task.Run(async () =>
        {
            var count = 0L;
            while (clock.Elapsed < Duration)
            {
                await send(new PriceChanged("espresso-beans-1kg", 18.90m, count++));
            }

            return count;
        })));
        return counts.Sum() / clock.Elapsed.TotalSeconds;
    }
}
