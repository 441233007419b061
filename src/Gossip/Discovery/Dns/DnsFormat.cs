using System.Buffers.Binary;
using System.Diagnostics.CodeAnalysis;
using System.Net;

namespace Gossip.Discovery;

/// <summary>The format of DNS messages (RFC 1035 §4). Received messages are untrusted: a message with any invalid length is refused as a whole.</summary>
internal static class DnsFormat
{
    public const int MaxQuerySize = HeaderSize + DnsName.MaxSize + QuestionTailSize;

    /// <summary>The largest number of records in a response. A response with more is refused, because no useful answer has that many.</summary>
    private const int MaxRecords = 2048;

    private const int HeaderSize = 12;
    private const int QuestionTailSize = 4;
    private const int RecordTailSize = 10;
    private const int SrvFixedSize = 6;
    private const ushort ClassInternet = 1;
    private const ushort FlagResponse = 0x8000;
    private const ushort FlagTruncated = 0x0200;
    private const ushort FlagRecursionDesired = 0x0100;
    private const ushort MaskOpcode = 0x7800;
    private const ushort MaskCode = 0x000F;

    /// <summary>Writes a question. Returns false when its name is invalid.</summary>
    public static bool TryWriteQuery(ushort id, in DnsQuestion question, Span<byte> destination, out int written)
    {
        written = 0;
        destination[..HeaderSize].Clear();
        BinaryPrimitives.WriteUInt16BigEndian(destination, id);
        BinaryPrimitives.WriteUInt16BigEndian(destination[2..], FlagRecursionDesired);
        BinaryPrimitives.WriteUInt16BigEndian(destination[4..], 1);
        if (!DnsName.TryWrite(question.Name, destination[HeaderSize..^QuestionTailSize], out var size))
        {
            return false;
        }

        var tail = destination[(HeaderSize + size)..];
        BinaryPrimitives.WriteUInt16BigEndian(tail, (ushort)question.Type);
        BinaryPrimitives.WriteUInt16BigEndian(tail[2..], ClassInternet);
        written = HeaderSize + size + QuestionTailSize;
        return true;
    }

    /// <summary>Reads the answer to a single question. The records of a truncated answer are not read.</summary>
    public static bool TryReadResponse(ReadOnlySpan<byte> message, [NotNullWhen(true)] out DnsResponse? response)
    {
        response = null;
        if (message.Length < HeaderSize)
        {
            return false;
        }

        var flags = BinaryPrimitives.ReadUInt16BigEndian(message[2..]);
        if ((flags & FlagResponse) == 0 || (flags & MaskOpcode) != 0 || BinaryPrimitives.ReadUInt16BigEndian(message[4..]) != 1)
        {
            return false;
        }

        var position = HeaderSize;
        if (!DnsName.TryRead(message, ref position, out var name) || name is null)
        {
            return false;
        }

        if (message.Length - position < QuestionTailSize || BinaryPrimitives.ReadUInt16BigEndian(message[(position + 2)..]) != ClassInternet)
        {
            return false;
        }

        var question = new DnsQuestion(name, (DnsType)BinaryPrimitives.ReadUInt16BigEndian(message[position..]));
        position += QuestionTailSize;
        var head = new DnsResponse(BinaryPrimitives.ReadUInt16BigEndian(message), question, (DnsCode)(flags & MaskCode), (flags & FlagTruncated) != 0);
        if (head.IsTruncated)
        {
            response = head;
            return true;
        }

        var answers = BinaryPrimitives.ReadUInt16BigEndian(message[6..]);
        var authorities = BinaryPrimitives.ReadUInt16BigEndian(message[8..]);
        var additional = BinaryPrimitives.ReadUInt16BigEndian(message[10..]);
        if (answers + authorities + additional > MaxRecords
            || !TryReadRecords(message, ref position, answers, out var answerRecords)
            || !TryReadRecords(message, ref position, authorities, out _)
            || !TryReadRecords(message, ref position, additional, out var additionalRecords))
        {
            return false;
        }

        response = head with { Answers = answerRecords, Additional = additionalRecords };
        return true;
    }

    private static bool TryReadRecords(ReadOnlySpan<byte> message, ref int position, int count, out List<DnsRecord> records)
    {
        records = [];
        for (var i = 0; i < count; i++)
        {
            if (!DnsName.TryRead(message, ref position, out var name) || message.Length - position < RecordTailSize)
            {
                return false;
            }

            var tail = message[position..];
            var type = (DnsType)BinaryPrimitives.ReadUInt16BigEndian(tail);
            var isInternet = BinaryPrimitives.ReadUInt16BigEndian(tail[2..]) == ClassInternet;
            var size = BinaryPrimitives.ReadUInt16BigEndian(tail[8..]);
            position += RecordTailSize;
            if (message.Length - position < size)
            {
                return false;
            }

            var end = position + size;
            if (!isInternet || name is null)
            {
                position = end; // not an answer to any question of this client
            }
            else if (!TryReadData(message[..end], ref position, new DnsRecord(name, type), out var record))
            {
                return false;
            }
            else if (record is not null)
            {
                records.Add(record);
            }

            if (position != end)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// Reads a record's data. The caller must slice <paramref name="message"/> so that it ends where the data ends. Sets <paramref name="record"/> to null if
    /// this client has no use for the record.
    /// </summary>
    private static bool TryReadData(ReadOnlySpan<byte> message, ref int position, DnsRecord head, out DnsRecord? record)
    {
        record = null;
        var data = message[position..];
        switch (head.Type)
        {
            case DnsType.A or DnsType.Aaaa:
                if (data.Length != (head.Type == DnsType.A ? 4 : 16))
                {
                    return false;
                }

                record = head with { Address = new IPAddress(data) };
                position = message.Length;
                return true;
            case DnsType.Srv when data.Length < SrvFixedSize:
                return false;
            case DnsType.Srv or DnsType.Cname:
                position += head.Type == DnsType.Srv ? SrvFixedSize : 0;
                if (!DnsName.TryRead(message, ref position, out var target))
                {
                    return false;
                }

                if (target is not null)
                {
                    var service = head.Type == DnsType.Srv ? ReadService(data) : default;
                    record = head with { Target = target, Service = service };
                }

                return true;
            default:
                position = message.Length;
                return true;
        }
    }

    private static DnsService ReadService(ReadOnlySpan<byte> data) => new(
        Priority: BinaryPrimitives.ReadUInt16BigEndian(data),
        Weight: BinaryPrimitives.ReadUInt16BigEndian(data[2..]),
        Port: BinaryPrimitives.ReadUInt16BigEndian(data[4..]));
}
