using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Gossip.Transport;

/// <summary>
/// Sends and receives a batch of equal-sized datagrams in one system call, with the Linux socket options <c>UDP_SEGMENT</c> and <c>UDP_GRO</c> (see udp(7)).
/// The network still carries individual datagrams. .NET has no methods for these options.
/// </summary>
internal static unsafe partial class SegmentOffload
{
    private const int UdpLevel = 17;
    private const int UdpSegment = 103;
    private const int UdpGro = 104;
    private const int Peek = 0x02;
    private const int DoNotWait = 0x40;

    /// <summary>Enables batching on a socket. Returns false unless this is a 64-bit little-endian process on Linux 5.0 or later.</summary>
    public static bool TryEnable(Socket socket)
    {
        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess || !BitConverter.IsLittleEndian)
        {
            return false; // the structures below match only that platform's layout
        }

        try
        {
            // A kernel without UDP_SEGMENT would ignore the option when sending, and transmit the batch as one huge datagram. On such a kernel, reading the
            // option throws.
            _ = socket.GetRawSocketOption(UdpLevel, UdpSegment, stackalloc byte[sizeof(int)]);

            // This trial call throws if the C library cannot be loaded, as in a statically linked program.
            Message emptyMessage = default;
            _ = ReceiveMessage(socket.SafeHandle, &emptyMessage, Peek | DoNotWait);
            socket.SetRawSocketOption(UdpLevel, UdpGro, BitConverter.GetBytes(1));
            return true;
        }
        catch (Exception e) when (e is SocketException or DllNotFoundException or EntryPointNotFoundException)
        {
            return false;
        }
    }

    /// <summary>Sends datagrams of <paramref name="size"/> bytes each. The last one may be shorter. Returns false when none was sent.</summary>
    public static bool TrySend(Socket socket, SocketAddress to, ReadOnlySpan<byte> datagrams, int size)
    {
        var control = new ControlMessage { Length = ControlMessage.HeaderSize + sizeof(ushort), Level = UdpLevel, Type = UdpSegment, Value = size };
        fixed (byte* address = to.Buffer.Span, data = datagrams)
        {
            var vector = new IoVector { Data = data, Length = datagrams.Length };
            var message = new Message(address, to.Size, &vector, &control);
            return SendMessage(socket.SafeHandle, &message, 0) >= 0;
        }
    }

    /// <summary>Receives one datagram, or a batch of datagrams from one sender. Does not wait.</summary>
    /// <param name="socket">The socket.</param>
    /// <param name="buffer">Receives the datagrams.</param>
    /// <param name="from">Receives the address of the sender.</param>
    /// <param name="size">The size of each datagram in bytes. The last one may be shorter.</param>
    /// <returns>The number of received bytes.</returns>
    /// <exception cref="SocketException">Nothing was received.</exception>
    public static int Receive(Socket socket, Span<byte> buffer, SocketAddress from, out int size)
    {
        ControlMessage control = default;
        fixed (byte* address = from.Buffer.Span, data = buffer)
        {
            var vector = new IoVector { Data = data, Length = buffer.Length };
            var message = new Message(address, from.Size, &vector, &control);
            var length = (int)ReceiveMessage(socket.SafeHandle, &message, 0);
            if (length < 0)
            {
                throw new SocketException((int)SocketError.SocketError, Marshal.GetLastPInvokeErrorMessage());
            }

            from.Size = message.AddressLength;
            size = control is { Level: UdpLevel, Type: UdpGro, Value: > 0 } ? control.Value : length;
            return length;
        }
    }

    [LibraryImport("libc", EntryPoint = "sendmsg")]
    private static partial nint SendMessage(SafeSocketHandle socket, Message* message, int flags);

    [LibraryImport("libc", EntryPoint = "recvmsg", SetLastError = true)]
    private static partial nint ReceiveMessage(SafeSocketHandle socket, Message* message, int flags);

    /// <summary><c>struct msghdr</c> of the C library.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Message(byte* address, int addressLength, IoVector* vector, ControlMessage* control)
    {
        public byte* Address = address;
        public int AddressLength = addressLength;
        public IoVector* Vectors = vector;
        public long VectorCount = 1;
        public ControlMessage* Control = control;
        public long ControlLength = sizeof(ControlMessage);
        public int Flags;
    }

    /// <summary><c>struct iovec</c> of the C library.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct IoVector
    {
        public byte* Data;
        public long Length;
    }

    /// <summary><c>struct cmsghdr</c> of the C library, followed by its value.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct ControlMessage
    {
        public const int HeaderSize = 16;

        public long Length;
        public int Level;
        public int Type;
        public int Value;
    }
}
