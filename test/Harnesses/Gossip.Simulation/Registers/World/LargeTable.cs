using Gossip.Paxos;
using Gossip.Tables;

namespace Gossip.Simulation.Registers;

/// <summary>
/// A table that counts as large, so that it travels in pieces. A piece holds some of the table's bytes, each combined with the byte of the basis at that
/// offset. So a wrong basis, or a chunk that is missing or repeated, gives a wrong table or none.
/// </summary>
internal sealed class LargeTable(TableState table, byte[]? received = null) : IRegisterState, IRegisterFormat
{
    private const int Pieces = 3;

    private ReadOnlyMemory<byte>? _saved;

    public static LargeTable None { get; } = new(TableState.Empty);

    public TableState Table => table;

    public IRegisterState Empty => None;

    public long Height => table.Height;

    /// <summary>So short that a voter that misses a few rounds needs a transfer.</summary>
    public int HistoryCapacity => 4;

    public bool IsLarge => received is null && table.Height > 2;

    public static TableState Unwrap(IRegisterState state) => (state as LargeTable)?.Table ?? (TableState)state;

    public bool TryRead(ReadOnlySpan<byte> bytes, out IRegisterState state)
    {
        var good = TableFormat.Instance.TryRead(bytes, out var read);
        state = good ? new LargeTable((TableState)read) : None;
        return good;
    }

    public IRegisterState Apply(ReadOnlySpan<byte> change, out ReadOnlyMemory<byte> result) =>
        table.Apply(change, out result) is var after && ReferenceEquals(after, table) ? this : new LargeTable((TableState)after);

    public ReadOnlyMemory<byte> Save() => _saved ??= table.Save();

    public ReadOnlyMemory<byte> CreateSuccessorChange(long above) => table.CreateSuccessorChange(above);

    public IRegisterState CreateSuccessor(long above) => None.Apply(CreateSuccessorChange(above).Span, out _);

    public IEnumerable<byte[]> PiecesSince(IRegisterState basis) => ReferenceEquals(basis, this)
        ? []
        : Combine(Save().ToArray(), basis).Chunk((Save().Length / Pieces) + 1).Select(static bytes => (byte[])[1, .. bytes]).Append([0]);

    public IRegisterState? WithPiece(ReadOnlySpan<byte> piece) => piece[0] == 1 ? new LargeTable(table, [.. received ?? [], .. piece[1..]])
        : TryRead(Combine([.. received ?? []], this), out var state) ? state
        : null;

    private static byte[] Combine(byte[] bytes, IRegisterState basis)
    {
        var other = basis.Save().Span;
        for (var i = 0; i < Math.Min(bytes.Length, other.Length); i++)
        {
            bytes[i] ^= other[i];
        }

        return bytes;
    }
}
