using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>
/// What the coordinator of a round passes on to the next coordinator, such as the state of its timers (see <see cref="IRegisterMaintenance.CreateNote"/>).
/// </summary>
/// <remarks>
/// A note is not part of the value, and acceptors keep it only in memory. A new coordinator gets the note of the highest ballot that its majority has
/// accepted, so no later round was decided. It gets no note if those acceptors have restarted.
/// </remarks>
/// <param name="Body">The note.</param>
/// <param name="Age">The time since the acceptor received the note. At least this much time has passed since it was created.</param>
internal sealed record RoundMetadata([Field(16, IsOptional = true, IsRequired = true)] ReadOnlyMemory<byte> Body, [Field(15)] TimeSpan Age);
