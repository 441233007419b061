using static Gossip.World.OverloadUsers;

namespace Gossip.World;

/// <summary>Three silos and a client under bursts, a handler that hangs, and a pause. Checks each sentence of the manual's rule for overload.</summary>
internal sealed class OverloadStory(NodeWorld world, Action<MessagingOptions>? plant)
{
    /// <summary>Options that give up a part of the rule, so that its check must fail.</summary>
    public static readonly Dictionary<string, Action<MessagingOptions>> Bugs = new(StringComparer.Ordinal)
    {
        ["short-queue"] = static options => options.HandlerQueue = 1024,
        ["shared-slots"] = static options => options.HandlerConcurrency = 256,
        ["no-bound"] = static options => options.MaxPendingBytes = options.HandlerBytes = 1L << 30,
    };

    private const int Bound = 8 << 20;

    /// <summary>More than a window, and more than a handler's queue and slots together.</summary>
    private const int Many = 1400;

    private const int LargeSize = 2 * Bound / Many;
    private const double Timeout = 29;
    private const double AtOnce = 2;

    /// <summary>The seconds after a pause in which connections and views recover.</summary>
    private const double Recovery = 12;

    private readonly List<PlayedSilo> _all = [];
    private readonly OverloadUsers _users = new(world);
    private readonly Faults _faults = new(world);

    private List<PlayedSilo> Silos => _all.FindAll(static node => !node.IsClient);

    public async Task PlayAsync()
    {
        await StartAsync();
        await BurstAsync(world.Pick(Silos));
        foreach (var size in new[] { sizeof(int), LargeSize })
        {
            await HangAsync(world.Pick(Silos), size);
            await PauseAsync(world.Pick(Silos), size);
        }

        world.Result = $"{_users.Count} calls";
    }

    private static void Demand(string rule, IEnumerable<Call> calls, Func<Call, bool> isRight)
    {
        if (calls.FirstOrDefault(call => !isRight(call)) is { } wrong)
        {
            throw new ViolationException(rule, $"{wrong}");
        }
    }

    private static void CheckSlowCalls(Call[] calls, int size, double delay)
    {
        var refused = Array.FindAll(calls, static call => call.IsRefusedForRoom);
        var waited = Array.FindAll(calls, static call => !call.IsRefusedForRoom);
        var waitingBytes = (long)waited.Length * size;
        Demand("bounded", waited, _ => waitingBytes <= Bound);
        Demand("waits", refused, _ => waitingBytes > Bound / 2);
        Demand("waits", waited, call => delay < Timeout ? call.Outcome == SendOutcome.Handled : Math.Abs(call.Seconds - Timeout) < 0.1);
        Demand("refused at once", refused, static call => call.Seconds < AtOnce);
        Demand("names the silo", refused, static call => call.Error!.Contains($"silo {call.To} ", StringComparison.Ordinal));
        Demand("names the option", refused, static call => call.Error!.Contains(nameof(MessagingOptions), StringComparison.Ordinal));
    }

    private async Task StartAsync()
    {
        for (var machine = 1; machine <= 4; machine++)
        {
            var limits = new MessagingOptions { HandlerBytes = Bound, MaxPendingBytes = Bound };
            plant?.Invoke(limits);
            var node = new PlayedSilo(world, machine, isClient: machine == 4, Enumerable.Range(1, machine - 1), limits);
            _all.Add(node);
            if (!await world.UntilAsync(60, () => node.Process.IsRunning))
            {
                throw new ViolationException("progress", $"{node} does not start");
            }
        }

        foreach (var silo in Silos)
        {
            await _users.HandleAsync(silo);
            await silo.Node.Messages.HostLink.BeginServingAsync(CancellationToken.None);
            silo.Open();
            await silo.Node.UpdateAsync(update => update.Delete(IMessageHost.PausedKey).AddTag($"{silo}"));
        }

        var table = Silos.ToDictionary(static silo => $"{silo}", static _ => MessageHostState.Active);
        _all.ForEach(node => node.Node.Messages.HostLink.Follow(table));
        await world.PassAsync(5);
    }

    private async Task BurstAsync(PlayedSilo target)
    {
        foreach (var calls in await Task.WhenAll(_all.Select(from => _users.CallAsync(from, target, world.Pick(Work.Plain, Work.Ordered), Many))))
        {
            Demand("waits", calls, static call => call.Outcome == SendOutcome.Handled);
        }
    }

    private async Task HangAsync(PlayedSilo victim, int size)
    {
        var seconds = PickDelay();
        world.Note($"a handler of {victim} hangs for {seconds} s");
        _users.Database = world.PassAsync(seconds);
        await FloodAsync(world.Pick(_all), victim, size, seconds, healthy: Silos);
        await _users.Database;
        await world.PassAsync(1);
    }

    private async Task PauseAsync(PlayedSilo victim, int size)
    {
        var seconds = PickDelay();
        var pause = _faults.PauseAsync(victim.Process, seconds);
        await FloodAsync(world.Pick(_all.FindAll(node => node != victim)), victim, size, seconds, healthy: Silos.FindAll(silo => silo != victim));
        await pause;
        await world.PassAsync(Recovery);
    }

    private double PickDelay() => world.Pick(8, Timeout + 8);

    private async Task FloodAsync(PlayedSilo sender, PlayedSilo victim, int size, double delay, List<PlayedSilo> healthy)
    {
        var flood = _users.CallAsync(sender, victim, world.Pick(Work.Plain, Work.Ordered), Many, size);
        await world.PassAsync(world.Between(0.1, 3));
        foreach (var calls in await Task.WhenAll(healthy.Select(to => _users.CallAsync(sender, to, Work.Quick, count: 100))))
        {
            Demand("delays only its own", calls, static call => call is { Outcome: SendOutcome.Handled, Seconds: < AtOnce });
        }

        CheckSlowCalls(await flood, size, delay);
        if (!await world.UntilAsync(3, () => sender.Node.Messages.Service.PendingBytes < LargeSize && victim.Node.Messages.Service.WaitingMessages == 0))
        {
            throw new ViolationException("bounded", $"ended calls of {sender} to {victim} still hold memory");
        }
    }
}
