using Gossip.Wire;

namespace Gossip.Tables;

/// <summary>One row of the agreed table. Immutable, and never given to users, because the voter's stored state shares its bytes.</summary>
/// <param name="Value">The bytes of the row. The table does not interpret them.</param>
/// <param name="Stamp">The number of the commit that wrote the row. Formatted as text, it is the row's etag.</param>
/// <param name="IsTerminal">Whether the row is terminal: no change can make it non-terminal again.</param>
[WireMessage(KeepsUnknown = true), KeyField(1, typeof(string), Name = "Key", MaxBytes = TableLimits.MaxKeyBytes, AllowsInvalidText = true)]
internal sealed partial record StoredRow(
    [Field(2, Max = TableLimits.MaxRowBytes)] ReadOnlyMemory<byte> Value, [Field(3)] long Stamp, [Field(4)] bool IsTerminal)
{
    /// <summary>Encoded fields that only newer library versions understand. They are kept until the row is next written.</summary>
    public ReadOnlyMemory<byte> Unknown { get; init; }

    public bool Equals(StoredRow? other)
    {
        if (other is null || Stamp != other.Stamp || IsTerminal != other.IsTerminal)
        {
            return false;
        }

        return Value.Span.SequenceEqual(other.Value.Span) && Unknown.Span.SequenceEqual(other.Unknown.Span);
    }

    public override int GetHashCode() => Stamp.GetHashCode();

    /// <summary>A key with invalid UTF-8 is decoded with U+FFFD in it, so re-encoding it would give a different key.</summary>
    private static bool IsWellFormed(string key) => !key.Contains('\uFFFD', StringComparison.Ordinal);
}
