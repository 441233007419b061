using Gossip.Registers;

namespace Gossip.Node;

/// <summary>What a simulation gives a node in place of the machine's clock, randomness and speed of disk.</summary>
internal sealed record SimulatedMachine(TimeProvider Time, ulong RandomSeed, DiskDelay DiskDelay);
