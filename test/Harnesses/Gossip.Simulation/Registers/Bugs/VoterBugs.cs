using Gossip.Paxos;

namespace Gossip.Simulation.Registers;

/// <summary>A failure counts as a clean stop, so it lowers the number of voters.</summary>
internal sealed class FailureAsDeparture : RegisterBug
{
    public override RegisterSetup Draw(ulong seed) => RegisterRun.DrawPassingFaults(seed);

    public override PaxosPeer See(PaxosPeer peer) => peer with
    {
        Presence = peer.IsPresent ? PeerPresence.Present : PeerPresence.Left,
        Announcement = peer.Announcement is { HasFailed: true } announcement ? announcement with { HasFailed = false } : peer.Announcement,
    };
}
