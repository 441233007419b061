using System.Text;
using Gossip.Messaging;
using Gossip.Wire;
using Microsoft.Extensions.Logging;

namespace Gossip.Topics;

/// <summary>The wire format of an <see cref="InterestPage"/>. Nodes without pages know only its version and its entries.</summary>
internal static class InterestFormat
{
    private const int VersionField = 1;
    private const int InterestField = 2;
    private const int IsChangesField = 3;
    private const int OffsetField = 4;
    private const int HasMoreField = 5;
    private const int PositionField = 6;
    private const int PatternField = 1;
    private const int GroupField = 2;
    private const int WithdrawnField = 3;
    private const int ListVersionField = 2;
    private const int ListOffsetField = 3;

    /// <summary>The wire overhead of an entry in bytes: the field key and length of the entry itself, of its pattern and of its queue group.</summary>
    private const int EntryOverhead = 12;

    /// <summary>The maximum payload size in bytes. It leaves room for the other fields, and for those that later releases may add.</summary>
    private const int MaxSize = TopicLimits.MaxPageBytes + 1024;

    /// <summary>An upper bound for the encoded size of an interest, in bytes.</summary>
    public static int SizeOf(in Interest interest) =>
        EntryOverhead + Encoding.UTF8.GetByteCount(interest.Pattern) + Encoding.UTF8.GetByteCount(interest.Group ?? "");

    public static MessagePayload Encode(InterestPage page) => MessagePayload.FromBytes(WireEncoding.Encode(page, Write));

    /// <summary>Encodes a page without entries, which confirms a version or asks for the next page.</summary>
    public static MessagePayload Encode(ulong version, InterestPosition position) => Encode(new InterestPage(version, []) { Position = position });

    /// <summary>Parses untrusted input. Returns null if it is malformed or exceeds a limit.</summary>
    public static InterestPage? Read(ReadOnlySpan<byte> source)
    {
        if (source.Length > MaxSize)
        {
            return null;
        }

        var (version, isChanges, offset, hasMore) = (0UL, false, 0, false);
        InterestPosition? position = null;
        List<InterestChange> entries = [];
        var reader = new WireReader(source);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case VersionField:
                    reader.Read(ref version);
                    break;
                case InterestField when entries.Count < TopicLimits.MaxPageEntries && TryReadChange(reader.Bytes, out var change):
                    entries.Add(change);
                    break;
                case IsChangesField:
                    reader.Read(ref isChanges);
                    break;
                case OffsetField:
                    reader.Read(ref offset);
                    break;
                case HasMoreField:
                    reader.Read(ref hasMore);
                    break;
                case PositionField when TryReadPosition(reader.Bytes, out var read):
                    position = read;
                    break;
                case InterestField or PositionField:
                    return null;
                default:
                    break;
            }
        }

        return reader.Malformed || offset > TopicLimits.MaxSubscriptions - entries.Count
            ? null
            : new InterestPage(version, [.. entries]) { IsChanges = isChanges, Offset = offset, HasMore = hasMore, Position = position };
    }

    /// <summary>Parses the reply to a request. Returns null if the request failed or the reply is malformed.</summary>
    public static InterestPage? Read(in Answer answer) => answer.Outcome == SendOutcome.Handled ? Read(answer.Reply.Encoded.Span) : null;

    /// <summary>Parses a request, and refuses it if it is malformed.</summary>
    public static InterestPage ReadOrRefuse(MessageContext request, ILogger logger)
    {
        if (Read(request.Payload.Encoded.Span) is { } page)
        {
            return page;
        }

        logger.MalformedInterests(request.Sender);
        throw new AnswerException(Answer.Refused("malformed interests"));
    }

    private static void Write(ref WireWriter writer, InterestPage page)
    {
        writer.Number(VersionField, page.Version);
        foreach (var (interest, isWithdrawn) in page.Entries)
        {
            var mark = writer.Begin(InterestField);
            writer.Text(PatternField, interest.Pattern);
            if (interest.Group is not null)
            {
                writer.Text(GroupField, interest.Group);
            }

            writer.Flag(WithdrawnField, isWithdrawn);
            writer.End(mark);
        }

        writer.Flag(IsChangesField, page.IsChanges);
        writer.Number(OffsetField, page.Offset);
        writer.Flag(HasMoreField, page.HasMore);
        if (page.Position is { } position)
        {
            var mark = writer.Begin(PositionField);
            writer.Number(VersionField, position.Version);
            writer.Number(ListVersionField, position.ListVersion);
            writer.Number(ListOffsetField, position.ListOffset);
            writer.End(mark);
        }
    }

    private static bool TryReadPosition(ReadOnlySpan<byte> source, out InterestPosition position)
    {
        var (version, listVersion, listOffset) = (0UL, 0UL, 0);
        var reader = new WireReader(source);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case VersionField:
                    reader.Read(ref version);
                    break;
                case ListVersionField:
                    reader.Read(ref listVersion);
                    break;
                case ListOffsetField:
                    reader.Read(ref listOffset);
                    break;
                default:
                    break;
            }
        }

        position = new InterestPosition(version, listVersion, listOffset);
        return !reader.Malformed;
    }

    private static bool TryReadChange(ReadOnlySpan<byte> source, out InterestChange change)
    {
        var pattern = "";
        string? group = null;
        var isWithdrawn = false;
        var reader = new WireReader(source);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case PatternField:
                    reader.Read(ref pattern, TopicLimits.MaxTopicBytes);
                    break;
                case GroupField when reader.Bytes.Length is > 0 and <= TopicLimits.MaxGroupBytes:
                    group = Encoding.UTF8.GetString(reader.Bytes);
                    break;
                case GroupField:
                    change = default;
                    return false;
                case WithdrawnField:
                    reader.Read(ref isWithdrawn);
                    break;
                default:
                    break;
            }
        }

        change = new InterestChange(new Interest(pattern, group), isWithdrawn);
        return !reader.Malformed && TopicSyntax.FindError(pattern, isPattern: true, out _) is null;
    }
}
