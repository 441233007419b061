using Gossip.Primitives;
using Gossip.Swim;

namespace Gossip.Simulation;

/// <summary>Draws the setup of most scenarios: a profile, a number of nodes, and a network that fits the profile.</summary>
internal static class ClusterDraw
{
    private const double LanShare = 0.5;
    private const double LocalShare = 0.3;

    public static SimSetup Draw(ulong seed, SeededRandom random, int minNodes, int maxNodes)
    {
        var choice = random.NextDouble();
        var profile = choice < LanShare ? GossipProfile.Lan : choice < LanShare + LocalShare ? GossipProfile.Local : GossipProfile.Wan;
        return Draw(seed, random, minNodes, maxNodes, profile);
    }

    /// <summary>Draws a setup with a given profile.</summary>
    public static SimSetup Draw(ulong seed, SeededRandom random, int minNodes, int maxNodes, GossipProfile profile) => new()
    {
        Seed = seed,
        Nodes = minNodes + random.Next(maxNodes - minNodes + 1),
        Timing = ProtocolTiming.For(profile),
        Conditions = Conditions(profile, random),
    };

    /// <summary>Draws a time between two others.</summary>
    public static TimeSpan Between(SeededRandom random, TimeSpan low, TimeSpan high) =>
        low + TimeSpan.FromTicks(random.NextTicks((high - low).Ticks));

    public static double Between(SeededRandom random, double low, double high) => low + (random.NextDouble() * (high - low));

    /// <summary>Draws different nodes, in random order.</summary>
    public static SimNode[] Pick(SimWorld world, int count)
    {
        SimNode[] picked = [.. world.Nodes];
        for (var i = 0; i < count; i++)
        {
            var j = i + world.Random.Next(picked.Length - i);
            (picked[i], picked[j]) = (picked[j], picked[i]);
        }

        return picked[..count];
    }

    private static LinkConditions Conditions(GossipProfile profile, SeededRandom random)
    {
        // The slowest link of each profile; a direct probe over it and back is answered well within its time-out.
        var slowest = profile switch
        {
            GossipProfile.Local => TimeSpan.FromMilliseconds(2),
            GossipProfile.Lan => TimeSpan.FromMilliseconds(10),
            _ => TimeSpan.FromMilliseconds(200),
        };
        return new LinkConditions
        {
            Latency = slowest * Between(random, 0.02, 0.2),
            LatencySpread = slowest * Between(random, 0, 0.8),
            Jitter = slowest * Between(random, 0, 0.1),
        };
    }
}
