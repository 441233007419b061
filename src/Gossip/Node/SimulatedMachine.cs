using Gossip.Paxos;
using Gossip.PaxosHost;

namespace Gossip.Node;

/// <summary>What a simulation gives a node in place of the machine's clock, randomness, speed of disk, loopback interface and sockets.</summary>
internal sealed record SimulatedMachine(TimeProvider Time, ulong RandomSeed, DiskDelay DiskDelay, ILoopback? Loopback = null, PortCheck? PortCheck = null)
{
    public string Name { get; init; } = "simulated";

    /// <summary>Whether its address stands for that of a server. Any other network in memory is as local as loopback.</summary>
    public bool IsServer { get; init; }
}
