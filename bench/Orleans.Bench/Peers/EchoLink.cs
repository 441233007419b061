using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using System.Security.Cryptography;

namespace Orleans.Bench.Peers;

/// <summary>A packet of an <see cref="Echo"/>. Its twelve bytes are also the nonce, which only a benchmark can afford.</summary>
/// <param name="Round">The number of its round.</param>
/// <param name="Size">The size of its body.</param>
/// <param name="Flushes">The number of flushes that it asks of a voter: one for a write, and none for a read.</param>
[StructLayout(LayoutKind.Sequential)]
internal readonly record struct EchoPacket(int Round, int Size, int Flushes);

/// <summary>A connection with AES-GCM, whose threads block in the socket.</summary>
internal sealed class EchoLink(TcpClient client) : IDisposable
{
    private const int HeaderSize = 12;
    private const int TagSize = 16;
    private const int BodyAt = HeaderSize + TagSize;
    private const int BufferSize = 256 * 1024;

    private readonly AesGcm _sealer = new(new byte[32], TagSize);
    private readonly AesGcm _opener = new(new byte[32], TagSize);
    private readonly BufferedStream _input = new(client.GetStream(), BufferSize);
    private readonly byte[] _received = new byte[BufferSize];
    private readonly byte[] _sent = new byte[BufferSize];
    private readonly Lock _sending = new();

    public static EchoLink Accept(TcpListener listener)
    {
        var client = listener.AcceptTcpClient();
        client.NoDelay = true;
        return new(client);
    }

    public static EchoLink Dial(int port)
    {
        var client = new TcpClient(AddressFamily.InterNetwork) { NoDelay = true };
        client.Connect(IPAddress.Loopback, port);
        return new(client);
    }

    public void Send(EchoPacket packet)
    {
        lock (_sending)
        {
            var body = _sent.AsSpan(BodyAt, packet.Size);
            MemoryMarshal.Write(_sent, packet);
            _sealer.Encrypt(_sent.AsSpan(0, HeaderSize), body, body, _sent.AsSpan(HeaderSize, TagSize));
            client.GetStream().Write(_sent, 0, BodyAt + packet.Size);
        }
    }

    public EchoPacket Receive()
    {
        _input.ReadExactly(_received, 0, BodyAt);
        var packet = MemoryMarshal.Read<EchoPacket>(_received);
        var body = _received.AsSpan(BodyAt, packet.Size);
        _input.ReadExactly(body);
        _opener.Decrypt(_received.AsSpan(0, HeaderSize), body, _received.AsSpan(HeaderSize, TagSize), body);
        return packet;
    }

    public void Dispose() => client.Dispose();
}
