using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>Keeps the large states that messages to one node have named, and sends that node the chunks that it asks for. Pure (no I/O or clocks).</summary>
internal sealed class StateSender(TransferTiming timing, IRegisterState empty)
{
    /// <summary>The number of offered states that are kept. Several messages can be in flight, such as a promise, a report and an accept request.</summary>
    private const int MaxOffers = 4;

    private static readonly StateChunk Refusal = new(Position.None, Position.None, 0, default, EndsPiece: false);

    private readonly RecentStates _offers = new(MaxOffers);

    /// <summary>The targets of the last two transfers. Either may be the latest that the receiver has completed.</summary>
    private readonly RecentStates _targets = new(2);

    private (NodeInstance Receiver, ulong Tag) _transfer;
    private IEnumerator<byte[]>? _pieces;
    private ReadOnlyMemory<byte> _restOfPiece;
    private StateChunk _chunk = Refusal;

    /// <summary>The time at which the owner drops this sender, with all its states.</summary>
    public Instant Until { get; private set; }

    public void Offer(Instant now, RegisterValue value)
    {
        Until = now + timing.Retention;
        _offers.Add(value.Position, value.State, Until);
    }

    public IRegisterState? FindOffer(Position position) => _offers.Find(position);

    /// <summary>Answers a request. Returns null for a late duplicate of an earlier one.</summary>
    /// <param name="now">The time.</param>
    /// <param name="receiver">The node that asks.</param>
    /// <param name="request">The request.</param>
    /// <param name="findOwn">Finds a state that this node has for other reasons.</param>
    public StateChunk? OnFetch(Instant now, NodeInstance receiver, FetchChunk request, Func<Position, IRegisterState?> findOwn)
    {
        Until = now + timing.Retention;
        if ((receiver, request.Tag) == _transfer)
        {
            if (request.Index == _chunk.Index)
            {
                return _chunk; // the first reply may have been lost
            }

            return request.Index == _chunk.Index + 1 ? Next(_chunk with { Index = request.Index }) : null;
        }

        if (receiver == _transfer.Receiver && request.Tag < _transfer.Tag)
        {
            return null;
        }

        // If the requested state has been dropped, the latest offer takes its place.
        var (position, state) = _offers.Find(request.Target) is { } offer ? (request.Target, offer) : _offers.All.FirstOrDefault();
        if (request.Index > 0 || state is null)
        {
            return Refusal;
        }

        var (from, basis) = request.Bases.Select(held => (Position: held, State: _targets.Find(held) ?? _offers.Find(held) ?? findOwn(held)))
            .FirstOrDefault(held => held.State is not null);
        _pieces?.Dispose();
        _transfer = (receiver, request.Tag);
        _pieces = state.PiecesSince(basis ?? empty).GetEnumerator();
        _restOfPiece = default;
        _targets.Add(position, state, Until);
        return Next(Refusal with { Target = position, Base = from });
    }

    /// <summary>Fills in the next bytes. After the last piece there are none, which tells the receiver that its state is complete.</summary>
    private StateChunk Next(StateChunk chunk)
    {
        if (_restOfPiece.IsEmpty && _pieces!.MoveNext())
        {
            _restOfPiece = _pieces.Current;
        }

        var bytes = _restOfPiece[..Math.Min(_restOfPiece.Length, timing.ChunkBytes)];
        _restOfPiece = _restOfPiece[bytes.Length..];
        _chunk = chunk with { Bytes = bytes, EndsPiece = _restOfPiece.IsEmpty };
        return _chunk;
    }
}
