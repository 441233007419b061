using Gossip.Paxos;

namespace Gossip.Simulation.Registers;

/// <summary>A failure counts as a clean stop, so it lowers the number of voters.</summary>
internal sealed class FailureAsDeparture : RegisterBug
{
    public override RegisterSetup Draw(ulong seed) => RegisterRun.DrawPassingFaults(seed);

    public override PaxosPeer See(PaxosPeer peer) => peer with
    {
        Presence = peer.IsPresent ? PeerPresence.Present : PeerPresence.Left,
        Notice = peer.Notice is { HasFailed: true } notice ? notice with { HasFailed = false } : peer.Notice,
    };
}
