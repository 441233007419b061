using System.Text;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// The headers of a message or a stream on the wire. Parsing a message only validates and counts its headers. They are decoded when the message is accepted.
/// </summary>
/// <param name="outgoing">The headers to write.</param>
internal ref struct MessageHeaders(IReadOnlyDictionary<string, string>? outgoing)
{
    private const int MaxFraming = 12; // the keys and lengths of one header

    private ReadOnlySpan<byte> _message;
    private ReadOnlySpan<byte> _context;
    private int _field;
    private int _count;
    private int _bytes;
    private bool _hasContext;

    public readonly IReadOnlyDictionary<string, string>? Outgoing => outgoing;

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
            writer.Text(MessageHeader.KeyField, key);
            writer.Text(MessageHeader.ValueField, value);
            writer.End(mark);
        }
    }

    /// <summary>Counts one header of a received message. Returns false if it is malformed, or exceeds a limit.</summary>
    public bool TryAdd(ReadOnlySpan<byte> message, int field, ReadOnlySpan<byte> encoded)
    {
        _message = message;
        _field = field;
        if (!MessageHeader.TryRead(encoded, out var header))
        {
            return false;
        }

        if (!_hasContext && ContextHeader.IsKey(header.Key))
        {
            _hasContext = true;
            _context = header.Value;
            return header.Value.Length <= ContextHeader.MaxValueBytes;
        }

        _count++;
        _bytes += header.Key.Length + header.Value.Length;
        return _count <= MessageLimits.MaxHeaders && _bytes <= MessageLimits.MaxHeaderBytes;
    }

    /// <summary>Decodes the received headers.</summary>
    public readonly IReadOnlyDictionary<string, string> Read()
    {
        if (_count == 0)
        {
            return _hasContext ? ContextHeader.Alone(Encoding.UTF8.GetString(_context)) : MessageLimits.EmptyHeaders;
        }

        var headers = new Dictionary<string, string>(_count, StringComparer.Ordinal);
        var reader = new WireReader(_message);
        while (reader.Next())
        {
            if (reader.Field == _field && MessageHeader.TryRead(reader.Bytes, out var header))
            {
                headers[Encoding.UTF8.GetString(header.Key)] = Encoding.UTF8.GetString(header.Value);
            }
        }

        return headers;
    }
}

[WireMessage(IsDescribed = true)]
internal readonly ref partial struct MessageHeader
{
    public const int KeyField = 1;
    public const int ValueField = 2;

    [Field(KeyField, SkipsOtherTypes = true)]
    public ReadOnlySpan<byte> Key { get; init; }

    [Field(ValueField, SkipsOtherTypes = true)]
    public ReadOnlySpan<byte> Value { get; init; }
}
