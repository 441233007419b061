using System.Net;
using System.Net.Sockets;

namespace Samples;

/// <summary>
/// Finds free ports on loopback, and keeps them for this process: a node may bind its port late, or restart on it. The ports are below the operating
/// system's ephemeral range, so no program is assigned one of them. They come from blocks that the process claims, so other samples and tests that run at
/// the same time choose other ports. A claim is a UDP socket on the block's first port, and ends with the process.
/// </summary>
internal static class FreePorts
{
    public const int BlockSize = 50;

    private const int First = 15_000;
    private const int Last = 30_000;
    private static readonly List<Socket> Claims = [];
    private static int _next;
    private static int _blockEnd;

    /// <summary>Finds free ports. No port is returned twice.</summary>
    public static int[] Find(int count) => [.. Enumerable.Range(0, count).Select(static _ => FindConsecutive(1))];

    /// <summary>Finds free ports that follow each other, and returns the first.</summary>
    public static int FindConsecutive(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(count, BlockSize);
        lock (Claims)
        {
            do
            {
                if (_next + count > _blockEnd)
                {
                    ClaimBlock();
                }

                _next += count;
            }
            while (!Enumerable.Range(_next - count, count).All(IsFree));

            return _next - count;
        }
    }

    private static void ClaimBlock()
    {
        foreach (var block in Enumerable.Range(First / BlockSize, (Last - First) / BlockSize).Shuffle())
        {
            if (TryBind(block * BlockSize, SocketType.Dgram, ProtocolType.Udp) is { } claim)
            {
                Claims.Add(claim);
                (_next, _blockEnd) = ((block * BlockSize) + 1, (block + 1) * BlockSize);
                return;
            }
        }

        throw new InvalidOperationException($"All ports from {First} to {Last} are taken.");
    }

    private static bool IsFree(int port)
    {
        using var stream = TryBind(port, SocketType.Stream, ProtocolType.Tcp);
        using var datagram = TryBind(port, SocketType.Dgram, ProtocolType.Udp);
        return stream is not null && datagram is not null;
    }

    private static Socket? TryBind(int port, SocketType type, ProtocolType protocol)
    {
        var socket = new Socket(AddressFamily.InterNetwork, type, protocol);
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return socket;
        }
        catch (SocketException)
        {
            socket.Dispose();
            return null;
        }
    }
}
