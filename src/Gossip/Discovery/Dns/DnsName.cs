using System.Text;

namespace Gossip.Discovery;

/// <summary>
/// Reads and writes domain names (RFC 1035 §3.1 and §4.1.4). As strings, names are in lower case and have no trailing dot; the root is the empty string.
/// </summary>
internal static class DnsName
{
    /// <summary>The longest name in bytes, including the length byte of each label (RFC 1035 §2.3.4).</summary>
    public const int MaxSize = 255;
    private const int MaxLabelSize = 63;

    private const byte PointerBits = 0b1100_0000;
    private const int PointerSize = 2;

    /// <summary>Converts a name to the form in which names are compared.</summary>
    public static string Normalize(string name) => (name.EndsWith('.') ? name[..^1] : name).ToLowerInvariant();

    /// <summary>Writes a normalized name. Returns false when it is invalid.</summary>
    public static bool TryWrite(string name, Span<byte> destination, out int written)
    {
        written = 0;
        foreach (var range in name.AsSpan().Split('.'))
        {
            var label = name.AsSpan()[range];
            if (name.Length == 0)
            {
                break;
            }

            if (label.Length is 0 or > MaxLabelSize || written + 1 + label.Length + 1 > Math.Min(MaxSize, destination.Length) || !Ascii.IsValid(label))
            {
                return false;
            }

            destination[written++] = (byte)label.Length;
            written += Encoding.ASCII.GetBytes(label, destination[written..]);
        }

        if (written >= destination.Length)
        {
            return false;
        }

        destination[written++] = 0;
        return true;
    }

    /// <summary>
    /// Reads the name at a position, and moves the position to the end of the name. A compression pointer must point before every part of the name that was
    /// read so far, so pointers cannot form a loop. A well-formed name may be unusable as a host or service name, for example if it contains a space. The
    /// method then returns true and a null name.
    /// </summary>
    public static bool TryRead(ReadOnlySpan<byte> message, ref int position, out string? name)
    {
        name = null;
        Span<char> text = stackalloc char[MaxSize];
        var length = 0;
        var usable = true;
        var offset = position;
        var start = position;
        int? end = null; // just after the first pointer, if the name has one
        while (offset < message.Length)
        {
            var size = message[offset];
            if (size == 0)
            {
                position = end ?? (offset + 1);
                if (usable)
                {
                    name = length == 0 ? "" : new string(text[..(length - 1)]);
                }

                return true;
            }

            if ((size & PointerBits) == PointerBits)
            {
                if (offset + PointerSize > message.Length)
                {
                    return false;
                }

                var target = ((size & ~PointerBits) << 8) | message[offset + 1];
                if (target >= start)
                {
                    return false;
                }

                end ??= offset + PointerSize;
                start = target;
                offset = target;
                continue;
            }

            // The terminating zero byte counts towards MaxSize.
            if ((size & PointerBits) != 0 || offset + 1 + size > message.Length || length + size + 1 > MaxSize - 1)
            {
                return false;
            }

            foreach (var c in message.Slice(offset + 1, size))
            {
                usable &= char.IsAsciiLetterOrDigit((char)c) || c is (byte)'-' or (byte)'_';
                text[length++] = char.ToLowerInvariant((char)c);
            }

            text[length++] = '.';
            offset += 1 + size;
        }

        return false;
    }
}
