using static Gossip.World.OverloadScene;
using static Gossip.World.OverloadUsers;

namespace Gossip.World;

/// <summary>More calls than a handler has slots, each of which awaits further calls.</summary>
internal sealed class Cascades(OverloadScene scene)
{
    private readonly NodeWorld _world = scene.World;
    private readonly Way _way = scene.World.Pick(Enum.GetValues<Way>());

    /// <summary>The calls come back to the first handler, directly or through a handler of another type.</summary>
    public async Task PlayAsync()
    {
        var sender = _world.Pick(scene.All);
        var first = scene.PickTarget(_way);
        var second = scene.PickTarget(_way);
        var isSameKind = _world.Pick(true, false);
        var middle = isSameKind ? Work.Plain : Work.Quick;
        _world.Note($"{_way} from {sender} to {first}, as {middle} to {second}, and back");

        var calls = await Task.WhenAll(Enumerable.Range(0, _world.Pick(300, 1400)).Select(_ => scene.Users.CallAsync(
            new Call(sender, first, _way, Work.Plain) { Next = new(first, second, _way, middle) { Next = new(second, first, _way, Work.Plain) } })));

        Demand("no deadlock", calls, static call => call is { IsHandled: true, Next: { IsHandled: true, Next.IsHandled: true } });
        Demand("no deadlock", calls, static call => call.Seconds < AtOnce);
    }

    /// <summary>Each call is passed back and forth many times, by handlers of two types.</summary>
    public async Task PlayLongChainAsync()
    {
        PlayedSilo[] nodes = [scene.PickTarget(_way), scene.PickTarget(_way)];
        Work[] works = [Work.Plain, _world.Pick(Work.Plain, Work.Quick)];
        var length = _world.Pick(9, 14);
        _world.Note($"{_way} {length} times between {nodes[0]} and {nodes[1]}");

        var calls = await Task.WhenAll(Enumerable.Range(0, 300).Select(_ => scene.Users.CallAsync(ChainFrom(0))));

        Demand("no deadlock", calls, static call => call is { IsHandled: true, Seconds: < AtOnce });

        Call ChainFrom(int step) =>
            new(nodes[step % 2], nodes[(step + 1) % 2], _way, works[step % 2]) { Next = step + 1 < length ? ChainFrom(step + 1) : null };
    }

    /// <summary>The calls never come back, so the handler keeps its limit. That may be all that protects a database.</summary>
    public async Task PlayForwardingAsync()
    {
        var sender = _world.Pick(scene.All);
        var front = scene.PickTarget(_way);
        var back = scene.PickTarget(_way);
        var runs = _world.Between(0.1, 4);
        var passed = front == back ? Work.Quick : _world.Pick(Work.Plain, Work.Plain, Work.Quick);

        var calling = Task.WhenAll(Enumerable.Range(0, 1000).Select(_ => scene.Users.CallAsync(
            new Call(sender, front, _way, Work.Plain) { Next = new(front, back, _way, passed) { Runs = runs } })));

        while (!calling.IsCompleted)
        {
            var running = scene.Users.Running.Count(call => call.Work == Work.Plain && call.To == front);
            Demand("bounded", running <= ConcurrencyOf(Work.Plain), $"{running} calls of one handler run at once");
            await _world.PassAsync(0.05);
        }

        Demand("waits", await calling, static call => call is { IsHandled: true, Next.IsHandled: true });
    }
}
