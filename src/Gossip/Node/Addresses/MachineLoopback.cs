using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Node;

/// <summary>The loopback interface of this process.</summary>
internal sealed class MachineLoopback : ILoopback
{
    public Guid Id { get; } = ReadId();

    /// <summary>Tests a port by binding it. Connections that linger after the end of a process are not in the way, as they are not for a new node.</summary>
    public bool IsFree(NodeEndpoint address)
    {
        try
        {
            var endpoint = address.ToIPEndPoint();
            using var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(endpoint);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>On Linux, each network namespace of each running kernel has a loopback interface. Elsewhere, the machine's name has to do.</summary>
    private static Guid ReadId()
    {
        try
        {
            var name = OperatingSystem.IsLinux() ? ReadNetworkNamespace() : Environment.MachineName;
            return name is null ? Guid.Empty : new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(name)).AsSpan(0, WireEncoding.GuidSize));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return Guid.Empty;
        }
    }

    private static string? ReadNetworkNamespace() =>
        new FileInfo("/proc/self/ns/net").LinkTarget is { } network ? File.ReadAllText("/proc/sys/kernel/random/boot_id") + network : null;
}
