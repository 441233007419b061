using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Serialization;
using Gossip.Primitives;

namespace Gossip;

/// <summary>The 128-bit identity of a node. It stays the same when the process restarts; only <see cref="NodeInstance.Generation"/> increases.</summary>
/// <remarks>Its text form is 32 lower-case hexadecimal digits. Parsing also accepts a UUID in its usual formats.</remarks>
[JsonConverter(typeof(GossipJsonConverter))]
public readonly struct NodeId : IEquatable<NodeId>, IComparable<NodeId>, ISpanParsable<NodeId>, ISpanFormattable
{
    /// <summary>The size of an identity on the wire, in bytes.</summary>
    internal const int Size = 16;

    private const int PrefixDigits = 8;

    private readonly Bits128 _value;

    /// <summary>Creates an identity from its 128 bits.</summary>
    /// <param name="value">The bits. Zero means no node (see <see cref="IsNone"/>).</param>
    public NodeId(UInt128 value) => _value = value;

    private NodeId(ulong high, ulong low) => _value = new Bits128(high, low);

    /// <summary>Gets whether this is the default value, which identifies no node.</summary>
    public bool IsNone => _value.IsZero;

    /// <summary>Gets the first eight hexadecimal digits, which are enough to tell nodes apart.</summary>
    public string Prefix => ToString(null, CultureInfo.InvariantCulture)[..PrefixDigits];

    /// <summary>
    /// Gets the text by which logs, errors and tools show the node: its <see cref="ClusterMember.Name"/>, such as <c>web-1</c>. If several members have that
    /// name, the <see cref="Prefix"/> follows, as in <c>web-1~01960f9b</c>. If no node in this process knows a name, the text is the prefix alone.
    /// </summary>
    /// <remarks>The text can change, for example when the name arrives. To store or compare nodes, use the identity itself.</remarks>
    public string DisplayName => NodeNameLookup.Find(this) ?? Prefix;

    /// <summary>
    /// Derives the identity of a node from its name or address. A member without a data directory computes its own identity this way, unless its
    /// <see cref="GossipOptions.NodeId"/> is a UUID.
    /// </summary>
    /// <param name="clusterName">The name of the cluster.</param>
    /// <param name="address">
    /// The node's <see cref="GossipOptions.NodeId"/> if that option is set to a name; otherwise its advertised address, for example <c>10.0.0.4:11511</c>.
    /// </param>
    /// <returns>The first 128 bits of a SHA-256 hash of both arguments, so the node has the same identity after a restart.</returns>
    /// <exception cref="ArgumentException"><paramref name="clusterName"/> or <paramref name="address"/> is null or empty.</exception>
    public static NodeId Derive(string clusterName, string address)
    {
        ArgumentException.ThrowIfNullOrEmpty(clusterName);
        ArgumentException.ThrowIfNullOrEmpty(address);
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(Encoding.UTF8.GetBytes($"gossip-node\0{clusterName}\0{address}"), hash);
        return Read(hash);
    }

    /// <summary>Parses 32 hexadecimal digits, or a UUID.</summary>
    /// <param name="s">The text.</param>
    /// <param name="provider">Ignored, because the format does not depend on the culture.</param>
    /// <returns>The identity.</returns>
    /// <exception cref="FormatException"><paramref name="s"/> has neither format, or is all zeros.</exception>
    public static NodeId Parse(string s, IFormatProvider? provider = null)
    {
        ArgumentNullException.ThrowIfNull(s);
        return Parse(s.AsSpan(), provider);
    }

    /// <inheritdoc cref="Parse(string, IFormatProvider)"/>
    public static NodeId Parse(ReadOnlySpan<char> s, IFormatProvider? provider = null) =>
        TryParse(s, provider, out var id)
            ? id
            : throw new FormatException(
                $"'{UntrustedText.Clean(s.ToString(), UntrustedText.MaxQuoted)}' is not a node id: "
                + "expected 32 hexadecimal digits or a UUID such as 01960f9b-72ca-7a51-9efa-47c12f42a138.");

    /// <summary>Tries to parse 32 hexadecimal digits, or a UUID.</summary>
    /// <param name="s">The text.</param>
    /// <param name="provider">Ignored, because the format does not depend on the culture.</param>
    /// <param name="result">The identity, or the default value.</param>
    /// <returns>Whether <paramref name="s"/> is an identity that is not zero.</returns>
    public static bool TryParse([NotNullWhen(true)] string? s, IFormatProvider? provider, out NodeId result) =>
        TryParse(s.AsSpan(), provider, out result);

    /// <inheritdoc cref="TryParse(string, IFormatProvider, out NodeId)"/>
    public static bool TryParse(ReadOnlySpan<char> s, IFormatProvider? provider, out NodeId result)
    {
        // The text of a UUID has its bits in big-endian order, so both formats give the same number.
        Span<char> digits = stackalloc char[2 * Size];
        var count = 0;
        foreach (var c in s)
        {
            if (c is '-' or '{' or '}')
            {
                continue;
            }

            if (count == digits.Length)
            {
                result = default;
                return false;
            }

            digits[count++] = c;
        }

        if (count == digits.Length
            && UInt128.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var value)
            && value != UInt128.Zero)
        {
            result = new NodeId(value);
            return true;
        }

        result = default;
        return false;
    }

    /// <inheritdoc/>
    public int CompareTo(NodeId other) => _value.CompareTo(other._value);

    /// <inheritdoc/>
    public bool Equals(NodeId other) => _value == other._value;

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is NodeId other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode() => _value.GetHashCode();

    /// <inheritdoc/>
    public override string ToString() => _value.ToString();

    /// <inheritdoc/>
    public string ToString(string? format, IFormatProvider? formatProvider) => ToString();

    /// <inheritdoc/>
    public bool TryFormat(Span<char> destination, out int charsWritten, ReadOnlySpan<char> format, IFormatProvider? provider) =>
        ((UInt128)_value).TryFormat(destination, out charsWritten, "x32", CultureInfo.InvariantCulture);

    /// <summary>Whether two identities are the same.</summary>
    public static bool operator ==(NodeId left, NodeId right) => left._value == right._value;

    /// <summary>Whether two identities differ.</summary>
    public static bool operator !=(NodeId left, NodeId right) => left._value != right._value;

    /// <summary>Orders identities by their bits.</summary>
    public static bool operator <(NodeId left, NodeId right) => left.CompareTo(right) < 0;

    /// <summary>Orders identities by their bits.</summary>
    public static bool operator >(NodeId left, NodeId right) => left.CompareTo(right) > 0;

    /// <summary>Orders identities by their bits.</summary>
    public static bool operator <=(NodeId left, NodeId right) => left.CompareTo(right) <= 0;

    /// <summary>Orders identities by their bits.</summary>
    public static bool operator >=(NodeId left, NodeId right) => left.CompareTo(right) >= 0;

    /// <summary>The low 64 bits. They are uniformly distributed, so hashes and buckets can use them directly.</summary>
    internal ulong LowBits => _value.Low;

    internal ulong HighBits => _value.High;

    /// <summary>Parses the result of <see cref="ToString()"/>, and also accepts the all-zero text of the default value.</summary>
    internal static NodeId ParseOrNone(string text) => text.Length == 2 * Size && !text.AsSpan().ContainsAnyExcept('0') ? default : Parse(text);

    internal static NodeId Read(ReadOnlySpan<byte> source)
    {
        var bits = Bits128.Read(source);
        return new NodeId(bits.High, bits.Low);
    }

    internal void Write(Span<byte> destination) => _value.Write(destination);

    internal byte[] ToArray() => _value.ToArray();
}
