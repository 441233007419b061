using System.Buffers;
using System.Collections.Immutable;
using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>Builds one large state from the chunks of one sender. Pure (no I/O or clocks).</summary>
/// <param name="sender">The sender.</param>
/// <param name="tag">The identity of the transfer.</param>
/// <param name="target">The position of the state.</param>
/// <param name="bases">The states that this node has, the best first.</param>
/// <param name="empty">The empty state.</param>
/// <param name="startedAt">The time.</param>
internal sealed class StateDownload(
    NodeId sender, ulong tag, Position target, ImmutableArray<(Position Position, IRegisterState State)> bases, IRegisterState empty, Instant startedAt)
{
    /// <summary>Several times the largest state. It bounds what a faulty sender can make this node hold.</summary>
    private const long MaxBytes = 256 * 1024 * 1024;

    private readonly ArrayBufferWriter<byte> _piece = new();
    private IRegisterState? _state;
    private long _index;

    public NodeId Sender => sender;

    public Position Requested { get; } = target;

    /// <summary>The position of the state that arrives. The sender may have put a later one in place of <see cref="Requested"/>.</summary>
    public Position Target { get; private set; } = target;

    public Instant StartedAt { get; } = startedAt;

    /// <summary>The time of the last chunk.</summary>
    public Instant ProgressAt { get; private set; } = startedAt;

    /// <summary>Whether the sender knew none of this node's states, and so sends the whole state and not a difference.</summary>
    public bool IsWhole { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>The state, once it is complete.</summary>
    public IRegisterState? Result { get; private set; }

    public FetchChunk CreateRequest() => new(Target, _index == 0 ? [.. bases.Select(static basis => basis.Position)] : [], _index) { Tag = tag };

    /// <summary>Whether a chunk is the next one, or a refusal, and not a late duplicate.</summary>
    public bool BootstrapWait(StateChunk chunk) => chunk.Tag == tag && (chunk.Index == _index || chunk.Target == Position.None);

    /// <summary>Adds the next chunk. Returns false if the transfer has failed.</summary>
    public bool TryAdd(Instant now, StateChunk chunk)
    {
        if (_index == 0)
        {
            Target = chunk.Target;
            IsWhole = chunk.Base == Position.None;
            _state = IsWhole ? empty : bases.FirstOrDefault(basis => basis.Position == chunk.Base).State;
        }

        _index++;
        ProgressAt = now;
        Bytes += chunk.Bytes.Length;
        var isOfTarget = chunk.Target != Position.None && chunk.Target == Target;
        var isTooLarge = Bytes > MaxBytes || _piece.WrittenCount + chunk.Bytes.Length > IRegisterState.MaxPieceBytes;
        if (_state is null || !isOfTarget || isTooLarge)
        {
            return false;
        }

        // An empty chunk ends the transfer.
        if (chunk.Bytes.IsEmpty)
        {
            Result = _state.IsLarge && _piece.WrittenCount == 0 ? _state : null;
            return Result is not null;
        }

        _piece.Write(chunk.Bytes.Span);
        if (chunk.EndsPiece)
        {
            _state = _state.WithPiece(_piece.WrittenSpan);
            _piece.ResetWrittenCount();
        }

        return _state is not null;
    }
}
