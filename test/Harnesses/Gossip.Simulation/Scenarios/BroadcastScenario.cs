using System.Buffers.Binary;
using Gossip.Primitives;
using Gossip.Swim;

namespace Gossip.Simulation;

/// <summary>Broadcasts on a bad network. Nearly all processes receive each one, and none receives it twice.</summary>
internal sealed class BroadcastScenario : Scenario
{
    private const int MinNodes = 3;
    private const int MaxNodes = 60;
    private const int MaxBroadcasts = 300;
    private const int MinPayload = sizeof(ulong);
    private const int MaxPayload = 600;

    /// <summary>The number of broadcasts with which some packets are lost, even in a small cluster.</summary>
    private const double MinLoss = 0.05;

    private const double MaxLoss = 0.2;
    private const double Duplication = 0.01;

    private static readonly TimeSpan Phase = TimeSpan.FromSeconds(20);

    private ulong _sent;

    public override string Name => "broadcast";

    public override string Description => "broadcasts under up to 20 % loss reach each process at most once; coverage is counted";

    public override IReadOnlyList<Fault> EachRun => [Fault.Dropped, Fault.BroadcastExpected, Fault.BroadcastReceived];

    public override SimSetup Draw(ulong seed, SeededRandom random) => ClusterDraw.Draw(seed, random, MinNodes, MaxNodes);

    public override TimeSpan Play(SimWorld world)
    {
        ClusterScript.WarmUp(world);
        var calm = world.Network.Conditions;
        world.Network.Conditions = calm with { Loss = ClusterDraw.Between(world.Random, MinLoss, MaxLoss), Duplication = Duplication };
        for (var i = 1 + world.Random.Next(MaxBroadcasts); i > 0; i--)
        {
            world.After(ClusterDraw.Between(world.Random, TimeSpan.Zero, Phase), () => Broadcast(world));
        }

        world.RunFor(Phase);
        world.Network.Conditions = calm;
        return new ConvergenceBounds(world).Refutation(1);
    }

    private void Broadcast(SimWorld world)
    {
        var sender = world.Nodes[world.Random.Next(world.Nodes.Count)];
        Span<byte> payload = stackalloc byte[MinPayload + world.Random.Next(MaxPayload - MinPayload)];
        payload.Clear();
        BinaryPrimitives.WriteUInt64LittleEndian(payload, ++_sent);
        if (sender.Engine!.TryBroadcast(sender.At(world), payload) == BroadcastOutcome.Accepted)
        {
            world.Counts.Count(Fault.BroadcastExpected, world.Nodes.Count - 1);
        }

        world.AfterCall(sender);
    }
}
