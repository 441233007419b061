using static Gossip.World.OverloadUsers;

namespace Gossip.World;

/// <summary>Three silos and a client under more calls than they can handle. Checks each sentence of the manual's rule for overload.</summary>
internal static class OverloadScenario
{
    public static readonly Dictionary<string, Func<OverloadScene, Task>> Chapters = new(StringComparer.Ordinal)
    {
        ["bursts"] = static scene => new Bursts(scene).PlayAsync(),
        ["long-burst"] = static scene => new SteadyLoads(scene).PlayLongBurstAsync(),
        ["hiccup"] = static scene => new SteadyLoads(scene).PlayHiccupAsync(),
        ["batch"] = static scene => new SteadyLoads(scene).PlayBatchAsync(),
        ["slow-phase"] = static scene => new SteadyLoads(scene).PlaySlowPhaseAsync(),
        ["long-slow-phase"] = static scene => new SteadyLoads(scene).PlayLongSlowPhaseAsync(),
        ["mixed"] = static scene => new SteadyLoads(scene).PlayMixedAsync(),
        ["crowded-batch"] = static scene => new SteadyLoads(scene).PlayCrowdedBatchAsync(),
        ["mild"] = static scene => new SteadyLoads(scene).PlayMildAsync(),
        ["lasting"] = static scene => new SteadyLoads(scene).PlayLastingAsync(),
        ["cascade"] = static scene => new Cascades(scene).PlayAsync(),
        ["long-chain"] = static scene => new Cascades(scene).PlayLongChainAsync(),
        ["forward"] = static scene => new Cascades(scene).PlayForwardingAsync(),
        ["unread-inbox"] = static scene => new Hoarders(scene).PlayUnreadInboxAsync(),
        ["many-inboxes"] = static scene => new Hoarders(scene).PlayManyInboxesAsync(),
        ["large-replies"] = static scene => new Hoarders(scene).PlayLargeRepliesAsync(),
        ["many-subscriptions"] = static scene => new Hoarders(scene).PlayManySubscriptionsAsync(),
    };

    /// <summary>Options that give up a part of the rule, so that its check must fail.</summary>
    public static readonly Dictionary<string, Action<MessagingOptions>> Bugs = new(StringComparer.Ordinal)
    {
        ["short-queue"] = static options => options.HandlerQueue = 1024,
        ["shared-slots"] = static options => options.HandlerConcurrency = 256,
        ["no-bound"] = static options => options.MaxPendingBytes = options.HandlerBytes = 1L << 30,
    };

    /// <summary>The member that forwards to a client must leave it nearly all of the publisher's timeout.</summary>
    public static async Task PlayClientBacklogAsync(NodeWorld world)
    {
        var scene = new OverloadScene(world);
        await scene.StartAsync(bug: null);
        var client = scene.All.Single(static node => node.IsClient);
        var pattern = new Call(scene.All.First(static node => !node.IsClient), client, Way.Publish, Work.Plain) { Runs = 5 };
        await new SteadyLoads(scene, pattern).PlayCrowdedBatchAsync();
    }

    /// <summary>Long calls fill all slots of a handler before the first one times out, so a burst costs the workers more calls than it has.</summary>
    public static async Task PlayCrowdedSlotsAsync(NodeWorld world)
    {
        var scene = new OverloadScene(world);
        await scene.StartAsync(bug: null);
        var pattern = new Call(scene.Silos[0], scene.Silos[1], Way.Request, Work.Plain) { Runs = 3.5 };
        await new SteadyLoads(scene, pattern).PlayCrowdedBatchAsync();
    }

    public static async Task PlayAsync(NodeWorld world, IEnumerable<string> chapters, Action<MessagingOptions>? bug = null)
    {
        var scene = new OverloadScene(world);
        await scene.StartAsync(bug);
        foreach (var name in chapters)
        {
            world.Note($"chapter {name}");
            await Chapters[name](scene);
        }

        world.Result = $"{world.Result}{scene.Users.Count} calls";
    }
}
