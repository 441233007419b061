using System.Globalization;
using System.Net;
using System.Runtime.InteropServices;

namespace Gossip.Transport;

/// <summary>A socket of this machine, with the user who has opened it.</summary>
/// <param name="Local">Its own endpoint.</param>
/// <param name="Remote">The endpoint to which it is connected. The port is 0 for a listener, and for an unconnected UDP socket.</param>
/// <param name="User">The id of the user, or null if no process has the socket any more. Linux shows such a socket as root's.</param>
internal sealed record SocketRow(IPEndPoint Local, IPEndPoint Remote, uint? User)
{
    public string Inode { get; init; } = "";

    /// <summary>Whether the socket is bound to an endpoint, or to all addresses at its port.</summary>
    public bool IsAt(IPEndPoint endpoint) => Local.Port == endpoint.Port
        && (Local.Address.Equals(endpoint.Address) || Local.Address.Equals(IPAddress.Any) || Local.Address.Equals(IPAddress.IPv6Any));
}

/// <summary>Reads Linux' lists of sockets. .NET's own lists lack the users.</summary>
internal static class SocketTable
{
    private const int LocalColumn = 1;
    private const int RemoteColumn = 2;
    private const int UserColumn = 7;
    private const int InodeColumn = 9;

    /// <summary>Reads the TCP sockets with a port at either end, first those of IPv4. The kernel needs milliseconds for each list, so stop early.</summary>
    public static IEnumerable<SocketRow> ReadTcp(int port)
    {
        var portText = string.Create(CultureInfo.InvariantCulture, $":{port:X4} ");
        return ReadLines("tcp").Concat(ReadLines("tcp6")).Where(line => line.Contains(portText, StringComparison.Ordinal)).Select(Parse);
    }

    public static IEnumerable<SocketRow> ReadUdp() => ReadLines("udp").Concat(ReadLines("udp6")).Select(Parse);

    public static SocketRow Parse(string line)
    {
        var columns = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        uint? user = columns[InodeColumn] == "0" ? null : uint.Parse(columns[UserColumn], CultureInfo.InvariantCulture);
        return new(ParseEndpoint(columns[LocalColumn]), ParseEndpoint(columns[RemoteColumn]), user) { Inode = columns[InodeColumn] };
    }

    public static IPEndPoint WithoutMapping(IPEndPoint endpoint) =>
        endpoint.Address.IsIPv4MappedToIPv6 ? new(endpoint.Address.MapToIPv4(), endpoint.Port) : endpoint;

    private static IEnumerable<string> ReadLines(string name)
    {
        var path = $"/proc/self/net/{name}";
        foreach (var line in File.Exists(path) ? File.ReadLines(path).Skip(1) : [])
        {
            yield return line;
        }
    }

    /// <summary>The kernel prints each four bytes of an address as a number in the machine's byte order.</summary>
    private static IPEndPoint ParseEndpoint(string text)
    {
        var parts = text.Split(':');
        var words = parts[0].Chunk(2 * sizeof(uint)).Select(static word => uint.Parse(word, NumberStyles.HexNumber, CultureInfo.InvariantCulture)).ToArray();
        var port = int.Parse(parts[1], NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        return WithoutMapping(new(new IPAddress(MemoryMarshal.AsBytes(words.AsSpan())), port));
    }
}
