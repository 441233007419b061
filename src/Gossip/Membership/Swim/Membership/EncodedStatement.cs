using System.Runtime.CompilerServices;
using Gossip.Wire;

namespace Gossip.Swim;

/// <summary>
/// The encoded form of this node's statement about a member (its state, incarnation, endpoint and so on), cached in the <see cref="Member"/>. Sending the
/// statement again only copies bytes, and an identical statement from another node is recognised without parsing.
/// </summary>
internal struct EncodedStatement
{
    /// <summary>
    /// The size of the largest statement that is cached, in bytes. A statement about a live member without a web address fits. Larger statements, for
    /// example with a URL or with fields added later, are encoded each time.
    /// </summary>
    private const int MaxSize = 79;

    private byte _size; // declared before the bytes, so that both share a cache line
    private Buffer _bytes;

    public readonly bool IsEmpty => _size == 0;

    public void Clear() => _size = 0;

    public void Set(in MemberStatement statement)
    {
        Span<byte> bytes = _bytes;
        var writer = new WireWriter(bytes);
        statement.WriteFields(ref writer);
        _size = writer.Overflowed ? (byte)0 : (byte)writer.Position;
    }

    public readonly bool Matches(in MemberStatement statement)
    {
        EncodedStatement other = default;
        other.Set(statement);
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
