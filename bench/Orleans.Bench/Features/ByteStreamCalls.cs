using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip;

namespace Orleans.Bench.Features;

/// <summary>A call sends a length and that many bytes to another silo, which answers with one byte.</summary>
internal static class ByteStreamCalls
{
    private const int Type = 200;
    private const int WriteSize = 64 * 1024;
    private const string Tag = "sink";

    /// <summary>Makes this silo the receiver of both kinds of streams, until its process ends.</summary>
    public static async Task<bool> ServeAsync(GossipNode node, int tlsPort)
    {
        node.Streams.Handle(Type, static (stream, _) => AnswerAsync(stream.AsStream()));
        var listener = new TcpListener(IPAddress.Loopback, tlsPort);
        listener.Start();
        _ = AcceptAsync(listener);
        await node.AddTagAsync(Tag);
        return true;
    }

    public static async Task<Func<Task>> PrepareAsync(FeatureCall call, GossipNode node, int tlsPort)
    {
        var view = await node.WaitForViewAsync(static view => view.WithTag(Tag).Any());
        var stream = call.Via == Via.Gossip ? (await node.Streams.OpenAsync(view.WithTag(Tag).First().Id, Type)).AsStream() : await ConnectAsync(tlsPort);
        var bytes = RandomNumberGenerator.GetBytes(WriteSize);
        var length = new byte[sizeof(int)];
        BinaryPrimitives.WriteInt32LittleEndian(length, call.Size * WriteSize);
        return async () =>
        {
            await stream.WriteAsync(length);
            for (var i = 0; i < call.Size; i++)
            {
                await stream.WriteAsync(bytes);
            }

            await stream.ReadExactlyAsync(bytes.AsMemory(0, 1));
        };
    }

    private static async Task AnswerAsync(Stream stream)
    {
        var buffer = new byte[WriteSize];
        while (await stream.ReadAtLeastAsync(buffer.AsMemory(0, sizeof(int)), sizeof(int), throwOnEndOfStream: false) == sizeof(int))
        {
            for (var left = BinaryPrimitives.ReadInt32LittleEndian(buffer); left > 0;)
            {
                left -= await stream.ReadAtLeastAsync(buffer.AsMemory(0, Math.Min(left, WriteSize)), 1);
            }

            await stream.WriteAsync(buffer.AsMemory(0, 1));
        }
    }

    private static async Task AcceptAsync(TcpListener listener)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={Tag}", key, HashAlgorithmName.SHA256);
        using var certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        while (true)
        {
            var socket = await listener.AcceptSocketAsync();
            socket.NoDelay = true;
            var tls = new SslStream(new NetworkStream(socket, ownsSocket: true));
            await tls.AuthenticateAsServerAsync(certificate);
            _ = AnswerAsync(tls);
        }
    }

    private static async Task<Stream> ConnectAsync(int port)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(IPAddress.Loopback, port);
        var tls = new SslStream(new NetworkStream(socket, ownsSocket: true), false, static (_, certificate, _, _) => certificate?.Subject == $"CN={Tag}");
        await tls.AuthenticateAsClientAsync(Tag);
        return tls;
    }
}
