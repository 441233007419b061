using System.Text;
using Gossip.Wire;

namespace Gossip.Topics;

/// <summary>
/// The wire format of three payloads: a node's subscriptions (interests), incremental changes to them, and the confirmation of a version.
/// </summary>
internal static class InterestFormat
{
    private const int VersionField = 1;
    private const int InterestField = 2;
    private const int PatternField = 1;
    private const int GroupField = 2;
    private const int WithdrawnField = 3;

    /// <summary>The maximum payload size in bytes. It leaves room for the version number, and for fields that later releases may add.</summary>
    private const int MaxSize = TopicLimits.MaxSetBytes + 1024;

    public static ReadOnlyMemory<byte> Encode(ulong version, IEnumerable<Interest> interests) =>
        EncodeChanges(version, interests.Select(static interest => new InterestChange(interest, IsWithdrawn: false)));

    /// <summary>Encodes changes, oldest first. Each change increments the version by one, and the last one produced <paramref name="version"/>.</summary>
    public static ReadOnlyMemory<byte> EncodeChanges(ulong version, IEnumerable<InterestChange> changes) =>
        WireEncoding.Encode((version, changes), static (ref WireWriter writer, (ulong Version, IEnumerable<InterestChange> Changes) set) =>
        {
            writer.Number(VersionField, set.Version);
            foreach (var (interest, isWithdrawn) in set.Changes)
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
        });

    /// <summary>Encodes a version with an empty list of subscriptions. Replies use this form to confirm a version.</summary>
    public static ReadOnlyMemory<byte> EncodeVersion(ulong version) => Encode(version, []);

    /// <summary>Parses untrusted input. Limits are checked before anything is stored.</summary>
    public static bool TryRead(ReadOnlySpan<byte> source, out ulong version, out Interest[] interests)
    {
        interests = [];
        if (!TryReadChanges(source, out version, out var changes))
        {
            return false;
        }

        interests = [.. changes.Select(static change => change.Interest).Distinct()];
        return true;
    }

    /// <inheritdoc cref="TryRead"/>
    public static bool TryReadChanges(ReadOnlySpan<byte> source, out ulong version, out InterestChange[] changes)
    {
        version = 0;
        changes = [];
        if (source.Length > MaxSize || !TryScan(source, ref version, out var count) || count > TopicLimits.MaxSubscriptions)
        {
            return false;
        }

        var read = new InterestChange[count];
        var next = 0;
        var reader = new WireReader(source);
        while (reader.Next())
        {
            if (reader.Field == InterestField)
            {
                if (!TryReadChange(reader.Bytes, out read[next++]))
                {
                    return false;
                }
            }
        }

        changes = read;
        return true;
    }

    private static bool TryScan(ReadOnlySpan<byte> source, ref ulong version, out int count)
    {
        count = 0;
        var reader = new WireReader(source);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case VersionField:
                    reader.Read(ref version);
                    break;
                case InterestField:
                    count++;
                    break;
                default:
                    break;
            }
        }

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
