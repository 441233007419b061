using System.Text;
using System.Text.Unicode;
using Gossip.Primitives;

namespace Gossip.Wire;

/// <summary>The names behind a <see cref="PacketHeader.ClusterHash"/>. Nodes exchange them only to explain a refused join.</summary>
/// <remarks>The encoding has a fixed size, so an answer is never larger than its question, and an encrypted one hides the length of the names.</remarks>
internal sealed record ClusterNames(string ClusterName, string ServiceId)
{
    public const int Size = 2 * NameSize;

    /// <summary>Enough for the longest ASCII name. Other names may be cut.</summary>
    private const int NameSize = 128;

    /// <summary>Reads untrusted bytes. Returns null if their size is wrong.</summary>
    public static ClusterNames? Read(ReadOnlySpan<byte> source) =>
        source.Length == Size ? new(ReadName(source[..NameSize]), ReadName(source[NameSize..])) : null;

    public byte[] Encode()
    {
        var bytes = new byte[Size];
        Utf8.FromUtf16(ClusterName, bytes.AsSpan(0, NameSize), out _, out _);
        Utf8.FromUtf16(ServiceId, bytes.AsSpan(NameSize), out _, out _);
        return bytes;
    }

    /// <summary>Describes how the names that another node has sent differ from these. Returns null if they do not.</summary>
    public string? DescribeDifference(ClusterNames other)
    {
        var own = Read(Encode())!;
        return (Describe(nameof(ClusterName), other.ClusterName, own.ClusterName), Describe(nameof(ServiceId), other.ServiceId, own.ServiceId)) switch
        {
            ({ } name, { } service) => $"{name}; {service}",
            var (name, service) => name ?? service,
        };

        static string? Describe(string option, string there, string here) =>
            there == here ? null : $"its {option} is '{UntrustedText.Clean(there)}', and this node's is '{here}'";
    }

    private static string ReadName(ReadOnlySpan<byte> padded) => Encoding.UTF8.GetString(padded.TrimEnd((byte)0));
}
