using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>
/// What the coordinator of a round passes on to the next coordinator, such as the state of its timers (see
/// <see cref="IRegisterMaintenance.CreateRoundMetadata"/>).
/// </summary>
/// <remarks>
/// The metadata is not part of the value, and acceptors keep it only in memory. A new coordinator gets the metadata of the highest ballot that its majority has
/// accepted, so no later round was decided. It gets no metadata if those acceptors have restarted.
/// </remarks>
/// <param name="Body">The metadata.</param>
/// <param name="Age">The time since the acceptor received the metadata. At least this much time has passed since it was created.</param>
internal sealed record RoundMetadata([Field(16, IsOptional = true, IsRequired = true)] ReadOnlyMemory<byte> Body, [Field(15)] TimeSpan Age);
