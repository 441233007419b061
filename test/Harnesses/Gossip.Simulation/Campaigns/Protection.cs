using Gossip.Swim;
using Gossip.Wire;

namespace Gossip.Simulation;

/// <summary>The protections that Lifeguard adds to SWIM. Each can be turned off, to prove that a scenario fails without it.</summary>
internal enum Protection
{
    /// <summary>Helpers report failed probes.</summary>
    Nacks,

    /// <summary>A node that misses answers accuses others more slowly.</summary>
    Awareness,

    /// <summary>Further accusers shorten a suspicion.</summary>
    Confirmations,

    /// <summary>Nodes announce the broadcasts that they keep, so that others can request them. Not part of Lifeguard.</summary>
    BroadcastDigests,
}

/// <summary>Removes a protection from a whole cluster. If possible, the network does it, without an option of the engine.</summary>
internal static class Protections
{
    public static SimSetup Without(Protection protection, SimSetup setup) => protection == Protection.Awareness
        ? setup with { Timing = setup.Timing with { AwarenessMax = 0 } }
        : setup;

    public static void Disable(Protection protection, SimWorld world)
    {
        switch (protection)
        {
            case Protection.Nacks:
                world.Network.Tamper = PacketFilter.Discarding((kind, _, _) => kind == MessageKind.Nack);
                break;
            case Protection.BroadcastDigests:
                world.Network.Tamper = PacketFilter.Discarding((kind, _, _) => kind == MessageKind.BroadcastDigest);
                break;
            case Protection.Confirmations:
                // Only the accused member receives the accusation, so that it can refute it. So no other accusers shorten the suspicion.
                world.Network.Tamper = PacketFilter.Discarding((kind, body, to) =>
                    kind == MessageKind.Member
                    && MemberStatement.TryRead(body, out var statement)
                    && statement.State == MemberState.Suspect
                    && world.Find(statement.Subject.Id)?.Index != to);
                break;
        }
    }
}
