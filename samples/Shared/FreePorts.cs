using System.Net;
using System.Net.NetworkInformation;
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
            if (_next + count > _blockEnd)
            {
                ClaimBlock();
            }

            _next += count;
            return _next - count;
        }
    }

    private static void ClaimBlock()
    {
        // Ports are looked up, not tried. A child process that starts during a try inherits the socket for a moment, and so occupies the port.
        var network = IPGlobalProperties.GetIPGlobalProperties();
        var used = network.GetActiveTcpListeners().Concat(network.GetActiveUdpListeners()).Select(static listener => listener.Port / BlockSize);
        foreach (var block in Enumerable.Range(First / BlockSize, (Last - First) / BlockSize).Except(used).Shuffle())
        {
            var claim = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            try
            {
                claim.Bind(new IPEndPoint(IPAddress.Loopback, block * BlockSize));
                Claims.Add(claim);
                (_next, _blockEnd) = ((block * BlockSize) + 1, (block + 1) * BlockSize);
                return;
            }
            catch (SocketException)
            {
                claim.Dispose(); // another process was faster
            }
        }

        throw new InvalidOperationException($"All ports from {First} to {Last} are taken.");
    }
}
