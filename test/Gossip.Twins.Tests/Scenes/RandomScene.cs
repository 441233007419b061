using System.Security.Cryptography;

namespace Gossip.Twins.Tests;

/// <summary>Draws a scene from a seed. Faults are so short that Orleans alone survives them, or else chance would decide which twin loses a silo.</summary>
internal static class RandomScene
{
    private const int FewestSilos = 2;
    private const int FaultCount = 2;

    /// <summary>Orleans votes after 60 s without a message on an open connection. TCP's backoff can double the length of a cut.</summary>
    private const int LongestSilence = 25;

    /// <summary>Without a connection, Orleans votes at the third failed probe, which can come 5 s after the first. It waits 1 s before it reconnects.</summary>
    private const int LongestRefusal = 3;

    /// <summary>Longer than the 90 s after which Orleans sends a keep-alive, as the limits of real firewalls are.</summary>
    private const int RouterMemory = 100;

    /// <summary>Leaves two thirds of the timeout of the hanging calls for the burst beside them.</summary>
    private const int LongestHang = 10;

    /// <summary>Half of the scenes have a plain network.</summary>
    private static readonly NetworkKind[] Networks =
        [NetworkKind.Plain, NetworkKind.Plain, NetworkKind.Plain, NetworkKind.NoUdp, NetworkKind.Sidecars, NetworkKind.SidecarsNoUdp];

    public static TwinScene Draw(int seed)
    {
        // The first numbers of neighbouring seeds would follow a pattern.
        var random = new Random(BitConverter.ToInt32(SHA256.HashData(BitConverter.GetBytes(seed))));
        var way = Pick(random, [Way.Beside, Way.Alone]);
        var silos = random.Next(FewestSilos, Protocol.MostSilos + 1);
        var scene = new TwinScene(way, silos, Pick(random, Networks), []);
        var kinds = Enum.GetValues<FaultKind>().SelectMany(kind => Enumerable.Repeat(kind, WeightOf(kind, scene))).ToArray();

        List<Fault> faults = [];
        while (faults.Count < FaultCount)
        {
            var kind = Pick(random, kinds);
            faults.Add(new Fault(kind, DrawSeconds(random, kind), random.Next(silos)));
        }

        return scene with { Faults = faults };
    }

    private static T Pick<T>(Random random, T[] choices) => choices[random.Next(choices.Length)];

    private static int WeightOf(FaultKind kind, TwinScene scene) => kind switch
    {
        FaultKind.Start => 0,
        FaultKind.SidecarRestart when scene.HasSidecars => 8,
        FaultKind.SidecarRestart => 0,
        FaultKind.DatabaseDown or FaultKind.DatabaseSlow when scene.Way == Way.Alone => 0,

        // Without a database, the port and the key lead to the table, which the control would still reach.
        FaultKind.JoinBlocked or FaultKind.WrongKey or FaultKind.ClientsBlocked or FaultKind.StopBlocked when scene.Way == Way.Alone => 0,
        _ => 1,
    };

    private static int DrawSeconds(Random random, FaultKind kind) => kind switch
    {
        FaultKind.Crash or FaultKind.Restart or FaultKind.Lose or FaultKind.PortInUse or FaultKind.StopBlocked or FaultKind.StopAll => 0,
        FaultKind.Reject or FaultKind.RejectIn or FaultKind.RejectAll or FaultKind.SidecarRestart => DrawUpTo(random, LongestRefusal),
        FaultKind.Reset or FaultKind.ResetAll or FaultKind.ResetOut or FaultKind.ResetInTurn or FaultKind.ResetTcp => DrawUpTo(random, LongestRefusal),
        FaultKind.Forget => RouterMemory,
        FaultKind.CrashContainer or FaultKind.Burst => 0,
        FaultKind.SlowHandler => DrawUpTo(random, LongestHang),
        _ => DrawUpTo(random, LongestSilence),
    };

    /// <summary>Takes the larger of two numbers, because long faults find more.</summary>
    private static int DrawUpTo(Random random, int longest) => 1 + Math.Max(random.Next(longest), random.Next(longest));
}
