using Gossip.Wire;

namespace Gossip.Simulation.Registers;

/// <summary>An encoded message between two hosts.</summary>
/// <param name="Kind">The type of the message.</param>
/// <param name="From">The process that sent it.</param>
/// <param name="To">The node that it is for.</param>
/// <param name="Body">Its bytes.</param>
/// <param name="Generation">The only process start of that node that takes it, or null for any.</param>
internal sealed record EnginePacket(MessageKind Kind, NodeInstance From, NodeId To, byte[] Body, ulong? Generation = null);
