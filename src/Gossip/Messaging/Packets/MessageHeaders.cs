using System.Text;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// The headers of a message or a stream on the wire. Parsing a message only validates and counts its headers. They are decoded when the message is accepted.
/// </summary>
internal struct MessageHeaders
{
    private const int KeyField = 1;
    private const int ValueField = 2;
    private const int MaxFraming = 12; // the keys and lengths of one header

    private int _count;
    private int _bytes;
    private bool _isMalformed;

    /// <summary>Whether the headers are well-formed and within the limits.</summary>
    public readonly bool IsValid => !_isMalformed && _count <= MessageLimits.MaxHeaders && _bytes <= MessageLimits.MaxHeaderBytes;

    public readonly bool IsEmpty => _count == 0;

    /// <summary>An upper bound for the size of <see cref="Write"/>'s output, in bytes.</summary>
    public static int SizeBound(IReadOnlyDictionary<string, string>? headers) =>
        headers is null ? 0 : MessageLimits.HeaderBytes(headers) + (headers.Count * MaxFraming);

    /// <summary>Writes each header as a repeated field with the number <paramref name="field"/>.</summary>
    public static void Write(ref WireWriter writer, int field, IReadOnlyDictionary<string, string>? headers)
    {
        if (headers is null)
        {
            return;
        }

        foreach (var (key, value) in headers)
        {
            var mark = writer.Begin(field);
            writer.Text(KeyField, key);
            writer.Text(ValueField, value);
            writer.End(mark);
        }
    }

    /// <summary>Validates one header, and counts it towards the limits.</summary>
    public void ValidateAndCount(ReadOnlySpan<byte> header)
    {
        _isMalformed |= !TryRead(header, out var key, out var value);
        _count++;
        _bytes += key.Length + value.Length;
    }

    /// <summary>Decodes the headers of a message from its fields with the number <paramref name="field"/>.</summary>
    public readonly IReadOnlyDictionary<string, string> Read(ReadOnlySpan<byte> message, int field)
    {
        if (_count == 0)
        {
            return MessageLimits.EmptyHeaders;
        }

        var headers = new Dictionary<string, string>(_count, StringComparer.Ordinal);
        var reader = new WireReader(message);
        while (reader.Next())
        {
            if (reader.Field == field && TryRead(reader.Bytes, out var key, out var value))
            {
                headers[Encoding.UTF8.GetString(key)] = Encoding.UTF8.GetString(value);
            }
        }

        return headers;
    }

    private static bool TryRead(ReadOnlySpan<byte> header, out ReadOnlySpan<byte> key, out ReadOnlySpan<byte> value)
    {
        key = default;
        value = default;
        var reader = new WireReader(header);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case KeyField when reader.Type == WireType.Bytes:
                    key = reader.Bytes;
                    break;
                case ValueField when reader.Type == WireType.Bytes:
                    value = reader.Bytes;
                    break;
            }
        }

        return !reader.Malformed;
    }
}
