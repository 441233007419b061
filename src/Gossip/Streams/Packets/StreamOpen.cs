using Gossip.Messaging;
using Gossip.Wire;

namespace Gossip.Streams;

/// <summary>The message that opens a stream. Reading it allocates nothing. Its headers are decoded only when the stream is accepted.</summary>
internal ref struct StreamOpen
{
    // Fields 1 to 3 belong to the address.
    private const int TypeField = 4;
    private const int WindowField = 5;
    private const int CompressionField = 6;
    private const int HeaderField = 7;

    private ReadOnlySpan<byte> _source;
    private DeliveryAddress _address;
    private int _type;
    private int _window;
    private int _compression;
    private MessageHeaders _headers;

    /// <summary>The node and generation that should accept the stream, and the number of the stream.</summary>
    public readonly DeliveryAddress Address => _address;

    public readonly int Type => _type;

    /// <summary>The initial flow-control credit: the number of bytes that the accepting side may send before it is granted more.</summary>
    public readonly int Window => _window;

    public readonly int Compression => _compression;

    public static bool TryRead(ReadOnlySpan<byte> source, out StreamOpen open)
    {
        open = default;
        open._source = source;
        var reader = new WireReader(source);
        while (reader.Next())
        {
            if (open._address.TryReadField(ref reader))
            {
                continue;
            }

            switch (reader.Field)
            {
                case TypeField:
                    reader.Read(ref open._type);
                    break;
                case WindowField:
                    reader.Read(ref open._window);
                    break;
                case CompressionField:
                    reader.Read(ref open._compression);
                    break;
                case HeaderField:
                    open._headers.ValidateAndCount(reader.Bytes);
                    break;
            }
        }

        return !reader.Malformed
            && open._address.Sequence != 0
            && open._type <= MessageTypeNumber.Max
            && open._headers.IsValid;
    }

    public readonly IReadOnlyDictionary<string, string> ReadHeaders() => _headers.Read(_source, HeaderField);

    public static void Write(
        ref WireWriter writer, in DeliveryAddress address, int type, int window, int compression, IReadOnlyDictionary<string, string>? headers)
    {
        address.Write(ref writer);
        writer.Number(TypeField, type);
        writer.Number(WindowField, window);
        writer.Number(CompressionField, compression);
        MessageHeaders.Write(ref writer, HeaderField, headers);
    }
}
