using static Gossip.World.OverloadScene;
using static Gossip.World.OverloadUsers;

namespace Gossip.World;

/// <summary>More calls than a handler has slots, each of which awaits further calls of its own kind: to the same node, or to and fro.</summary>
internal sealed class Cascades(OverloadScene scene)
{
    public async Task PlayAsync()
    {
        var world = scene.World;
        var way = world.Pick(Enum.GetValues<Way>());
        var sender = world.Pick(scene.All);
        var first = scene.PickTarget(way);
        var second = scene.PickTarget(way);
        world.Note($"{way} from {sender} to {first}, {second} and {first}");
        Call[] calls = [.. Enumerable.Range(0, world.Pick(300, 1400)).Select(_ => Hop(sender, first, Hop(first, second, Hop(second, first, next: null))))];

        await Task.WhenAll(calls.Select(call => scene.Users.CallAsync(call)));

        Demand("no deadlock", calls, static call => call is { IsHandled: true, Next: { IsHandled: true, Next.IsHandled: true } });

        Call Hop(PlayedSilo from, PlayedSilo to, Call? next) => new(from, to, way, Work.Plain) { Next = next };
    }
}
