using System.Buffers.Binary;
using System.Text;
using Gossip.Primitives;

namespace Gossip.Wire;

/// <summary>
/// The wire format of an endpoint. A socket address alone is 4 or 16 address bytes and 2 port bytes in network byte order, so its length is even. An
/// endpoint with a web address is marked by an odd length. It consists of one byte with the size of the socket address (0, 6 or 18), the socket address,
/// and the UTF-8 URL. If the total length would be even, a zero byte is appended.
/// </summary>
internal static class EndpointFormat
{
    public const int MaxSize = LengthSize + Ipv6Size + PortSize + WebAddress.MaxSize + PaddingSize;
    private const int LengthSize = 1;
    private const int Ipv4Size = 4;
    private const int Ipv6Size = 16;
    private const int PortSize = 2;
    private const int PaddingSize = 1;

    public static int Write(in NodeEndpoint endpoint, Span<byte> destination)
    {
        if (endpoint.Web is not { } web)
        {
            return WriteSocket(endpoint, destination);
        }

        var size = endpoint.HasSocket ? WriteSocket(endpoint, destination[LengthSize..]) : 0;
        destination[0] = (byte)size;
        size += LengthSize;
        size += Encoding.UTF8.GetBytes(web.Text, destination[size..]);
        if (IsSocketOnly(size))
        {
            destination[size++] = 0;
        }

        return size;
    }

    /// <summary>Reads the endpoint of a peer. Returns false if it cannot be dialled: port zero, the unspecified address, or a malformed URL.</summary>
    public static bool TryRead(ReadOnlySpan<byte> source, out NodeEndpoint endpoint) =>
        IsSocketOnly(source.Length) ? TryReadSocket(source, out endpoint) : TryReadWeb(source, out endpoint);

    private static bool IsSocketOnly(int size) => size % 2 == 0;

    private static int WriteSocket(in NodeEndpoint endpoint, Span<byte> destination)
    {
        var size = Ipv6Size;
        if (endpoint.IsIpv4)
        {
            BinaryPrimitives.WriteUInt32BigEndian(destination, endpoint.Ipv4Bits);
            size = Ipv4Size;
        }
        else
        {
            endpoint.Address.Write(destination);
        }

        BinaryPrimitives.WriteUInt16BigEndian(destination[size..], endpoint.Port);
        return size + PortSize;
    }

    private static bool TryReadSocket(ReadOnlySpan<byte> source, out NodeEndpoint endpoint)
    {
        endpoint = source.Length switch
        {
            Ipv4Size + PortSize => NodeEndpoint.FromIpv4(
                BinaryPrimitives.ReadUInt32BigEndian(source), BinaryPrimitives.ReadUInt16BigEndian(source[Ipv4Size..])),
            Ipv6Size + PortSize => new NodeEndpoint(
                Bits128.Read(source), BinaryPrimitives.ReadUInt16BigEndian(source[Ipv6Size..])),
            _ => default,
        };
        return endpoint.Port != 0 && !endpoint.IsUnspecified;
    }

    private static bool TryReadWeb(ReadOnlySpan<byte> source, out NodeEndpoint endpoint)
    {
        endpoint = default;
        var socketSize = source.Length > 0 ? source[0] : 0;
        if (source.Length > MaxSize || source.Length <= LengthSize + socketSize)
        {
            return false;
        }

        if (socketSize > 0 && !TryReadSocket(source.Slice(LengthSize, socketSize), out endpoint))
        {
            return false;
        }

        var text = source[(LengthSize + socketSize)..].TrimEnd((byte)0);
        if (!HasWebScheme(text) || !WebAddress.TryParse(Encoding.UTF8.GetString(text), out var web, out _))
        {
            return false;
        }

        endpoint = endpoint with { Web = web };
        return true;
    }

    /// <summary>Checks the scheme before the URL is parsed, because the .NET URI parser caches the unknown schemes that it sees.</summary>
    private static bool HasWebScheme(ReadOnlySpan<byte> url)
    {
        var scheme = url[..Math.Max(0, url.IndexOf((byte)':'))];
        var isWebSocket = scheme.SequenceEqual("ws"u8) || scheme.SequenceEqual("wss"u8);
        var isHttp = scheme.SequenceEqual("http"u8) || scheme.SequenceEqual("https"u8);
        return isWebSocket || isHttp;
    }
}
