using System.Buffers.Binary;
using System.Net.Sockets;
using System.Security.Cryptography;

namespace Everyday.Bench.Floors;

/// <summary>Frames on a TCP socket: length, nonce, tag and content. The two ends take turns, so no read spans two frames.</summary>
internal sealed class FloorLink(Socket socket, byte[] key, bool isSealed) : IDisposable
{
    public const int HeaderSize = TagAt + TagSize, MaxContent = 1 << 16;

    private const int NonceAt = sizeof(int), NonceSize = 12, TagAt = NonceAt + NonceSize, TagSize = 16;

    private readonly AesGcm _cipher = new(key, TagSize);
    private readonly byte[] _sent = RandomNumberGenerator.GetBytes(HeaderSize + MaxContent); // links share the key, so each begins at a random nonce
    private readonly byte[] _received = new byte[HeaderSize + MaxContent];

    public ValueTask<int> SendAsync(ReadOnlySpan<byte> content)
    {
        var nonce = _sent.AsSpan(NonceAt, NonceSize);
        BinaryPrimitives.WriteInt32LittleEndian(_sent, content.Length);
        BinaryPrimitives.WriteInt64LittleEndian(nonce, BinaryPrimitives.ReadInt64LittleEndian(nonce) + 1);
        if (isSealed)
        {
            _cipher.Encrypt(nonce, content, _sent.AsSpan(HeaderSize, content.Length), _sent.AsSpan(TagAt, TagSize));
        }
        else
        {
            content.CopyTo(_sent.AsSpan(HeaderSize));
        }

        return socket.SendAsync(_sent.AsMemory(0, HeaderSize + content.Length), SocketFlags.None);
    }

    /// <summary>Gets the next frame's content, which is valid until the next call.</summary>
    public async ValueTask<Memory<byte>> ReceiveAsync()
    {
        var size = 0;
        while (size < HeaderSize || size < HeaderSize + BinaryPrimitives.ReadInt32LittleEndian(_received))
        {
            var read = await socket.ReceiveAsync(_received.AsMemory(size), SocketFlags.None);
            size += read > 0 ? read : throw new EndOfStreamException("The other process closed the connection.");
        }

        var content = _received.AsMemory(HeaderSize, size - HeaderSize);
        if (isSealed)
        {
            _cipher.Decrypt(_received.AsSpan(NonceAt, NonceSize), content.Span, _received.AsSpan(TagAt, TagSize), content.Span);
        }

        return content;
    }

    public void Dispose()
    {
        socket.Dispose();
        _cipher.Dispose();
    }
}
