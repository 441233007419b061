using System.ComponentModel;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

/// <summary>
/// Runs in a helper container instead of the silo's program, and blocks or unblocks peers. A blocked peer gets a permanent ARP entry with a hardware address
/// that no container has, so packets to it vanish without an error. Only this assembly is copied there, so the class may use nothing but the runtime.
/// </summary>
[SuppressMessage("Design", "MA0047", Justification = "The runtime finds a startup hook only under this name, and without a namespace.")]
internal static partial class StartupHook
{
    public const string ActionVariable = "GOSSIP_PARTITION_ACTION";
    public const string PeersVariable = "GOSSIP_PARTITION_PEERS";
    public const string Block = "block";
    public const string Unblock = "unblock";
    public const string Done = "The ARP entries are changed.";

    // The requests and the layout of `struct arpreq` are those of arp(7).
    private const uint SetEntry = 0x8955;
    private const uint DeleteEntry = 0x8953;
    private const int RequestSize = 68;
    private const int AddressOffset = 4;
    private const int HardwareOffset = 16;
    private const int FlagsOffset = 32;
    private const ushort Ipv4 = 2;
    private const ushort Ethernet = 1;
    private const int CompleteAndPermanent = 0x06;
    private const int NoSuchEntry = 6;

    private static ReadOnlySpan<byte> UnusedHardwareAddress => [0x02, 0, 0, 0, 0, 0];

    public static void Main() => Initialize();

    public static void Initialize()
    {
        var blocks = Environment.GetEnvironmentVariable(ActionVariable) == Block;
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        foreach (var peer in Environment.GetEnvironmentVariable(PeersVariable)!.Split(','))
        {
            var result = Ioctl((int)socket.Handle, blocks ? SetEntry : DeleteEntry, CreateRequest(IPAddress.Parse(peer)));
            var error = Marshal.GetLastPInvokeError();
            if (result != 0 && (blocks || error != NoSuchEntry))
            {
                throw new Win32Exception(error);
            }
        }

        Console.WriteLine(Done);
        Environment.Exit(0);
    }

    private static byte[] CreateRequest(IPAddress peer)
    {
        var request = new byte[RequestSize];
        BitConverter.GetBytes(Ipv4).CopyTo(request, 0);
        peer.GetAddressBytes().CopyTo(request, AddressOffset);
        BitConverter.GetBytes(Ethernet).CopyTo(request, HardwareOffset);
        UnusedHardwareAddress.CopyTo(request.AsSpan(HardwareOffset + sizeof(ushort)));
        BitConverter.GetBytes(CompleteAndPermanent).CopyTo(request, FlagsOffset);
        return request;
    }

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Ioctl(int socket, nuint request, [In] byte[] argument);
}
