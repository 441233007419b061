using static Gossip.World.OverloadScene;
using static Gossip.World.OverloadUsers;

namespace Gossip.World;

/// <summary>Many calls at once: to a working handler, to one that hangs, and to a paused silo.</summary>
internal sealed class Bursts(OverloadScene scene)
{
    /// <summary>More than a window, and more than a handler's queue and slots together.</summary>
    private const int Many = 1400;

    private const int LargeSize = 2 * Bound / Many;
    private const double Timeout = OverloadScene.Timeout;

    private readonly NodeWorld _world = scene.World;
    private readonly OverloadUsers _users = scene.Users;

    public async Task PlayAsync()
    {
        await BurstAsync(_world.Pick(scene.Silos));
        foreach (var size in new[] { sizeof(int), LargeSize })
        {
            await HangAsync(_world.Pick(scene.Silos), size);
            await PauseAsync(_world.Pick(scene.Silos), size);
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

    private async Task BurstAsync(PlayedSilo target)
    {
        foreach (var calls in await Task.WhenAll(scene.All.Select(from => _users.CallAsync(from, target, _world.Pick(Work.Plain, Work.Ordered), Many))))
        {
            Demand("waits", calls, static call => call.Outcome == SendOutcome.Handled);
        }
    }

    private async Task HangAsync(PlayedSilo victim, int size)
    {
        var seconds = PickDelay();
        _world.Note($"a handler of {victim} hangs for {seconds} s");
        _users.Database = _world.PassAsync(seconds);
        await FloodAsync(_world.Pick(scene.All), victim, size, seconds, healthy: scene.Silos);
        await _users.Database;
        await _world.PassAsync(1);
    }

    private async Task PauseAsync(PlayedSilo victim, int size)
    {
        var seconds = PickDelay();
        var pause = scene.Faults.PauseAsync(victim.Process, seconds);
        await FloodAsync(_world.Pick(scene.All.FindAll(node => node != victim)), victim, size, seconds, healthy: scene.Silos.FindAll(silo => silo != victim));
        await pause;
        await _world.PassAsync(OverloadScene.Recovery);
    }

    private double PickDelay() => _world.Pick(8, Timeout + 8);

    private async Task FloodAsync(PlayedSilo sender, PlayedSilo victim, int size, double delay, List<PlayedSilo> healthy)
    {
        var flood = _users.CallAsync(sender, victim, _world.Pick(Work.Plain, Work.Ordered), Many, size);
        await _world.PassAsync(_world.Between(0.1, 3));
        foreach (var calls in await Task.WhenAll(healthy.Select(to => _users.CallAsync(sender, to, Work.Quick, count: 100))))
        {
            Demand("delays only its own", calls, static call => call is { Outcome: SendOutcome.Handled, Seconds: < AtOnce });
        }

        CheckSlowCalls(await flood, size, delay);
        if (!await _world.UntilAsync(3, () => sender.Node.Messages.Service.PendingBytes < LargeSize && victim.Node.Messages.Service.WaitingMessages == 0))
        {
            throw new ViolationException("bounded", $"ended calls of {sender} to {victim} still hold memory");
        }
    }
}
