using System.Collections.Immutable;
using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>Asks for a chunk of a large state that a message has named. The tag identifies the transfer, and rises from one transfer to the next.</summary>
/// <param name="Target">The position of the state.</param>
/// <param name="Bases">Positions whose states the receiver has, the best first. The sender needs to send only the difference from one of them.</param>
/// <param name="Index">The number of the chunk, from 0. It acknowledges the chunk before it.</param>
[WireKind(12)]
internal sealed record FetchChunk(
    [Field(8)] Position Target, [Field(41, MaxCount = FetchChunk.MaxBases)] ImmutableArray<Position> Bases, [Field(42)] long Index) : AcceptorRequest
{
    public const int MaxBases = 64;
}

/// <summary>A chunk of a large state: a piece (see <see cref="IRegisterState.PiecesSince"/>), or a part of one.</summary>
/// <param name="Target">
/// The position of the state. If the sender has dropped the requested state, it sends the one that it named last. None if it cannot begin or continue.
/// </param>
/// <param name="Base">The position of the state that the pieces apply to. None for the empty state.</param>
/// <param name="Index">The number of the chunk.</param>
/// <param name="Bytes">The bytes.</param>
/// <param name="EndsPiece">Whether the chunk completes a piece.</param>
[WireKind(30)]
internal sealed record StateChunk(
    [Field(8)] Position Target,
    [Field(41)] Position Base,
    [Field(42)] long Index,
    [Field(43)] ReadOnlyMemory<byte> Bytes,
    [Field(44)] bool EndsPiece) : AcceptorReply;
