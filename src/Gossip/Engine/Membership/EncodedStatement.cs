using System.Runtime.CompilerServices;
using Gossip.Wire;

namespace Gossip.Engine;

/// <summary>
/// The encoded statement of this node about a member, cached in its <see cref="Member"/>. It is written again by copying, and an equal
/// statement from another node needs no parsing.
/// </summary>
internal struct EncodedStatement
{
    /// <summary>
    /// The largest statement in bytes that is cached. A statement about a living member without a web address fits. Larger ones, for example with a URL
    /// or with future fields, are encoded each time.
    /// </summary>
    private const int MaxSize = 79;

    private byte _size; // before the bytes, so that both share a cache line
    private Buffer _bytes;

    public readonly bool IsEmpty => _size == 0;

    public void Clear() => _size = 0;

    public void Keep(in MemberStatement statement)
    {
        Span<byte> bytes = _bytes;
        var writer = new WireWriter(bytes);
        statement.WriteFields(ref writer);
        _size = writer.Overflowed ? (byte)0 : (byte)writer.Position;
    }

    public readonly bool IsOf(in MemberStatement statement)
    {
        EncodedStatement other = default;
        other.Keep(statement);
        return Equals(((ReadOnlySpan<byte>)other._bytes)[..other._size]);
    }

    public readonly bool Equals(ReadOnlySpan<byte> body) => body.Length == _size && body.SequenceEqual(((ReadOnlySpan<byte>)_bytes)[.._size]);

    public readonly void Write(ref WireWriter writer) => writer.Bytes((int)MessageKind.Member, ((ReadOnlySpan<byte>)_bytes)[.._size]);

    [InlineArray(MaxSize)]
    private struct Buffer
    {
        private byte _first;
    }
}
