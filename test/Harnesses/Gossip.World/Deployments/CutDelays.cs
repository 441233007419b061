namespace Gossip.World;

/// <summary>Checks how long the messages and requests between the first two members wait during and after silent cuts, while TCP backs off.</summary>
internal sealed class CutDelays(Deployment cluster)
{
    private const int Numbered = 210;
    private const int Echo = 211;
    private const int Large = 3 << 20;

    // In seconds.
    private const double Step = 0.2;
    private const double Quick = 0.1;
    private const double UntilRelayed = 1.5;
    private const double UntilProbe = 11;
    private const double UntilRetransmission = 23; // TCP retransmits 51 s after a cut of 30 s began
    private const double UntilBack = 2;

    private long _lastNumber;

    private NodeWorld World => cluster.World;

    private double Now => World.Time.Now.TotalSeconds;

    private long Relayed => cluster.Instances.Sum(static instance => instance.Node.Messages.Service.Counters.Relayed.Value);

    public static async Task PlayAsync(Deployment cluster)
    {
        cluster.IsIdle = cluster.World.Network.BacksOff = true;
        cluster.Instances.ForEach(instance => AddHandlers(cluster.World, instance));
        var delays = new CutDelays(cluster);
        await delays.CutLinkAsync(isOneWay: false, size: 1, headStart: 0.001);
        await delays.CutLinkAsync(isOneWay: true, Large, headStart: 0.02); // in the middle of the request
        await delays.CutLinkAsync(isOneWay: false, Large, headStart: 0.08); // in the middle of the reply
        await delays.RedialAsync();
        foreach (var seconds in new[] { 10, 14, 30, 60 })
        {
            await delays.CutOffAsync(seconds);
        }
    }

    private static void AddHandlers(NodeWorld world, Instance instance)
    {
        var last = 0L;
        instance.Node.Messages.HandleRequest(Echo, static (context, _) => new(context.Payload));
        instance.Node.Messages.Handle(Numbered, CheckOrder, new HandlerOptions { Ordering = MessageOrdering.BySender });

        ValueTask CheckOrder(MessageContext context, CancellationToken token)
        {
            var number = BitConverter.ToInt64(context.ReadBytes().Span);
            if (number <= last)
            {
                world.Fail(new ViolationException("order", $"{instance} handles message {number} after {last}"));
            }

            last = number;
            return default;
        }
    }

    private static void Demand(string what, double seconds, double limit)
    {
        if (seconds > limit)
        {
            throw new ViolationException("delay", $"{what}: {seconds:F2} s instead of at most {limit} s");
        }
    }

    private async Task CutLinkAsync(bool isOneWay, int size, double headStart)
    {
        var name = $"cut {(isOneWay ? "in one direction" : "in both directions")} under {size} bytes";
        await ConverseAsync(World.Between(1, 2));
        var underWay = CallAsync(cluster[0], cluster[1], size);
        await World.PassAsync(headStart);
        var cut = cluster.Faults.CutAsync([cluster[0].Machine], [cluster[1].Machine], 30, isOneWay);
        Demand($"calls at a {name}", Math.Max(await ConverseAsync(2), await underWay), UntilRelayed);
        Demand($"calls during a {name}", await ConverseAsync(28), Quick);
        await cut;
        await DemandDirectAsync(name, UntilRetransmission);
    }

    /// <summary>The connection is gone, as after TCP has given up, and each dial times out.</summary>
    private async Task RedialAsync()
    {
        var (near, far) = (cluster[0].Machine, cluster[1].Machine);
        var cut = cluster.Faults.CutAsync([near], [far], 30);
        World.Network.Break(near, far);
        World.Network.Break(far, near);
        Demand("calls at a cut without a connection", await ConverseAsync(2), UntilRelayed);
        Demand("calls beside dials that time out", await ConverseAsync(28), Quick);
        await cut;
        await DemandDirectAsync("cut without a connection", UntilProbe);
    }

    private async Task DemandDirectAsync(string name, double seconds)
    {
        Demand($"calls after a {name}", await ConverseAsync(seconds), Quick);
        var relayed = Relayed;
        Demand($"direct calls after a {name}", await ConverseAsync(2), Quick);
        if (Relayed != relayed)
        {
            throw new ViolationException("detour", $"packets are still relayed {seconds} s after a {name}");
        }
    }

    private async Task CutOffAsync(double seconds)
    {
        await ConverseAsync(World.Between(1, 2));
        var cut = cluster.Faults.CutAsync([cluster[0].Machine], [.. cluster.Instances.Skip(1).Select(static other => other.Machine)], seconds);
        var returnsAt = Now + seconds;
        var calls = await CallEachStepAsync(seconds + 12);
        await cut;
        var flowsAt = calls.Where(static call => call.Delay > Quick).Max(static call => call.Start) + Step;
        Demand($"the return after {seconds} s", flowsAt - returnsAt, UntilBack);
    }

    /// <summary>Returns the longest delay of the calls.</summary>
    private async Task<double> ConverseAsync(double seconds) => (await CallEachStepAsync(seconds)).Max(static call => call.Delay);

    private async Task<IEnumerable<(double Start, double Delay)>> CallEachStepAsync(double seconds)
    {
        List<(double Start, Task<double> Delay)> calls = [];
        for (var end = Now + seconds; Now < end; await World.PassAsync(Step))
        {
            calls.Add((Now, CallAsync(cluster[0], cluster[1], size: 1)));
            calls.Add((Now, CallAsync(cluster[1], cluster[0], size: 1)));
        }

        return calls.Select(static call => call.Start).Zip(await Task.WhenAll(calls.Select(static call => call.Delay)));
    }

    /// <summary>Returns how long a message and a request take, or infinity if one fails.</summary>
    private async Task<double> CallAsync(Instance from, Instance to, int size)
    {
        var start = Now;
        try
        {
            var sending = from.Node.Messages.SendAsync(Target.Node(to.Node.Id), Numbered, MessagePayload.FromBytes(BitConverter.GetBytes(++_lastNumber)));
            var reply = await from.Node.Messages.RequestAsync(to.Node.Id, Echo, MessagePayload.FromBytes(new byte[size]));
            return (await sending).Succeeded && reply.Size == size ? Now - start : double.PositiveInfinity;
        }
        catch (GossipException)
        {
            return double.PositiveInfinity;
        }
    }
}
