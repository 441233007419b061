using System.Net;
using System.Net.Sockets;

namespace Gossip.Transport;

/// <summary>
/// Makes a dial to a closed port fail at once. A refusal tells an ended process from a paused one, and a node without options dials many closed ports when
/// it starts. Windows repeats a refused attempt for two seconds, which is the whole timeout of a dial. On Linux, a packet filter can drop the refusal.
/// </summary>
internal static class FailFastConnect
{
    /// <summary>How long a dial on loopback may take before <see cref="ThrowIfClosed"/> is asked. An answer normally takes microseconds.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(20);

    /// <summary>Creates a socket for one dial.</summary>
    public static Socket CreateSocket(IPEndPoint target)
    {
        var socket = new Socket(target.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        if (OperatingSystem.IsWindows())
        {
            LimitRetransmissions(socket, target);
        }

        return socket;
    }

    /// <summary>Whether <see cref="ThrowIfClosed"/> works for an endpoint.</summary>
    public static bool CanTest(IPEndPoint target) => OperatingSystem.IsLinux() && IPAddress.IsLoopback(target.Address);

    /// <summary>
    /// Refuses an unanswered dial if no process listens at its target. The test is a bind. On Linux, .NET binds with SO_REUSEADDR, so only a listener is in
    /// the way, and the test does not hinder a node that starts at that moment.
    /// </summary>
    /// <exception cref="SocketException">No process listens there.</exception>
    public static void ThrowIfClosed(Socket dialling, IPEndPoint target)
    {
        try
        {
            using var test = new Socket(target.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            test.Bind(target);
        }
        catch (SocketException)
        {
            return;
        }

        // A port that the kernel forwards has no listener, and may have answered meanwhile.
        if (!dialling.Poll(TimeSpan.Zero, SelectMode.SelectWrite))
        {
            throw new SocketException((int)SocketError.ConnectionRefused);
        }
    }

    /// <summary>Connects to the first address that accepts. It needs the thread pool.</summary>
    /// <exception cref="SocketException">The error of the last address.</exception>
    public static async Task<Socket> ConnectAsync(IPAddress[] addresses, int port, CancellationToken cancellationToken)
    {
        for (var index = 0; index < addresses.Length; index++)
        {
            try
            {
                var address = addresses[index].IsIPv4MappedToIPv6 ? addresses[index].MapToIPv4() : addresses[index];
                return await ConnectAsync(new IPEndPoint(address, port), cancellationToken).ConfigureAwait(false);
            }
            catch (SocketException) when (index < addresses.Length - 1)
            {
                // The next address may accept.
            }
        }

        throw new SocketException((int)SocketError.HostNotFound);
    }

    private static async Task<Socket> ConnectAsync(IPEndPoint target, CancellationToken cancellationToken)
    {
        var socket = CreateSocket(target);
        var connecting = Task.CompletedTask;
        try
        {
            connecting = socket.ConnectAsync(target, cancellationToken).AsTask();
            if (CanTest(target))
            {
                await connecting.WaitAsync(Grace, TimeProvider.System, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (!connecting.IsCompleted)
                {
                    ThrowIfClosed(socket, target);
                }
            }

            await connecting.ConfigureAwait(false);
            return socket;
        }
        catch
        {
            socket.Dispose();
            await connecting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    /// <summary>Loopback loses no packets, so it needs no retransmission. A network keeps one, as no second one fits into the timeout of a dial.</summary>
    private static void LimitRetransmissions(Socket socket, IPEndPoint target)
    {
        const int SioTcpInitialRto = unchecked((int)0x98000011);
        const byte None = 0xFE; // TCP_INITIAL_RTO_NO_SYN_RETRANSMISSIONS, which Windows 10 knows since version 1709
        var retransmissions = IPAddress.IsLoopback(target.Address) && OperatingSystem.IsWindowsVersionAtLeast(10, 0, 16299) ? None : (byte)1;
        try
        {
            // TCP_INITIAL_RTO_PARAMETERS: an unspecified round-trip time, the count, and padding.
            socket.IOControl(SioTcpInitialRto, [0xFF, 0xFF, retransmissions, 0], null);
        }
        catch (SocketException)
        {
            // Without this control, refusals are only slower.
        }
    }
}
