using System.Buffers.Binary;
using System.Net.Sockets;

namespace Gossip.Discovery;

/// <summary>Does the network I/O for a <see cref="DnsExchange"/>. Each attempt uses a new socket, and therefore a new source port.</summary>
internal static class DnsSocket
{
    /// <summary>
    /// The size of the UDP receive buffer. This client does not use EDNS, so answers should have at most 512 bytes (RFC 1035 §4.2.1), but some servers send
    /// more.
    /// </summary>
    private const int MaxDatagramSize = 4096;
    private const int LengthSize = sizeof(ushort);

    /// <summary>The number of non-matching replies after which an attempt fails, so that a flood of forged answers does not keep the node busy.</summary>
    private const int MaxUnmatchedReplies = 1024;

    public static async Task RunAsync(
        DnsExchange exchange, DnsQuestion question, TimeSpan attemptTimeout, TimeProvider time, CancellationToken cancellationToken)
    {
        while (exchange.Next is { } attempt)
        {
            using var timeout = new CancellationTokenSource(attemptTimeout, time);
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
            try
            {
                var query = Write(attempt, question);
                await (attempt.OverTcp ? QueryOverTcpAsync(exchange, attempt, query, linked.Token) : QueryOverUdpAsync(exchange, attempt, query, linked.Token))
                    .ConfigureAwait(false);
            }
            catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
            {
                exchange.OnFailed("it did not answer in time");
            }
            catch (Exception e) when (e is SocketException or IOException)
            {
                exchange.OnFailed(e.Message);
            }
        }
    }

    private static byte[] Write(DnsAttempt attempt, in DnsQuestion question)
    {
        var query = new byte[DnsFormat.MaxQuerySize];
        return DnsFormat.TryWriteQuery(attempt.Id, question, query, out var size)
            ? query[..size]
            : throw new IOException($"'{question.Name}' is not a valid DNS name");
    }

    private static async Task QueryOverUdpAsync(DnsExchange exchange, DnsAttempt attempt, byte[] query, CancellationToken cancellationToken)
    {
        // A connected socket receives datagrams from this server only.
        using var socket = new Socket(attempt.Server.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        await socket.ConnectAsync(attempt.Server, cancellationToken).ConfigureAwait(false);
        await socket.SendAsync(query, cancellationToken).ConfigureAwait(false);
        var buffer = new byte[MaxDatagramSize];
        for (var unmatched = 0; unmatched < MaxUnmatchedReplies; unmatched++)
        {
            var size = await socket.ReceiveAsync(buffer, cancellationToken).ConfigureAwait(false);
            if (exchange.OnReply(buffer.AsSpan(0, size)))
            {
                return;
            }
        }

        exchange.OnFailed("none of its replies matched the query");
    }

    private static async Task QueryOverTcpAsync(DnsExchange exchange, DnsAttempt attempt, byte[] query, CancellationToken cancellationToken)
    {
        using var socket = new Socket(attempt.Server.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(attempt.Server, cancellationToken).ConfigureAwait(false);
        var stream = new NetworkStream(socket, ownsSocket: false);
        await using (stream.ConfigureAwait(false))
        {
            var framed = new byte[LengthSize + query.Length];
            BinaryPrimitives.WriteUInt16BigEndian(framed, (ushort)query.Length);
            query.CopyTo(framed, LengthSize);
            await stream.WriteAsync(framed, cancellationToken).ConfigureAwait(false);
            var length = new byte[LengthSize];
            await stream.ReadExactlyAsync(length, cancellationToken).ConfigureAwait(false);
            var reply = new byte[BinaryPrimitives.ReadUInt16BigEndian(length)];
            await stream.ReadExactlyAsync(reply, cancellationToken).ConfigureAwait(false);
            if (!exchange.OnReply(reply))
            {
                exchange.OnFailed("it answered another question");
            }
        }
    }
}
