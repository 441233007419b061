using System.Buffers;
using System.Text;

namespace Gossip.Topics;

/// <summary>The syntax of topics and patterns: levels separated by dots. In a pattern, a level can be a wildcard.</summary>
internal static class TopicSyntax
{
    public const char Separator = '.';
    public const string SingleLevelWildcard = "*";
    public const string MultiLevelWildcard = ">";

    private const char SingleLevelChar = '*';
    private const char MultiLevelChar = '>';

    /// <summary>The visible characters of ASCII, without the wildcards.</summary>
    private static readonly SearchValues<char> Plain = SearchValues.Create(
        [.. Enumerable.Range('!', '~' - '!' + 1).Select(static c => (char)c).Except([SingleLevelChar, MultiLevelChar])]);

    /// <exception cref="TopicException">The text is not a valid topic.</exception>
    public static void ThrowIfInvalidTopic(string text) => ThrowIfInvalid(text, isPattern: false);

    /// <exception cref="TopicException">The text is not a valid pattern.</exception>
    public static void ThrowIfInvalidPattern(string text) => ThrowIfInvalid(text, isPattern: true);

    /// <summary>Describes the first error in a topic or pattern, and gets its position. Returns null if the text is valid.</summary>
    public static string? FindError(string text, bool isPattern, out int position)
    {
        position = text.Length;
        if (IsPlainTopic(text))
        {
            return null;
        }

        if (Encoding.UTF8.GetByteCount(text) > TopicLimits.MaxTopicBytes)
        {
            return $"more than {TopicLimits.MaxTopicBytes} bytes of UTF-8";
        }

        var start = 0;
        for (var levels = 1; ; levels++)
        {
            var separator = text.IndexOf(Separator, start);
            var isLast = separator < 0;
            var end = isLast ? text.Length : separator;
            position = start;
            if (levels > TopicLimits.MaxLevels)
            {
                return $"more than {TopicLimits.MaxLevels} levels";
            }

            if (FindLevelError(text.AsSpan(start, end - start), isPattern, isLast, ref position) is { } error)
            {
                return error;
            }

            if (isLast)
            {
                return null;
            }

            start = end + 1;
        }
    }

    /// <summary>Recognises most valid topics with a few vector instructions, because each publication is checked.</summary>
    private static bool IsPlainTopic(ReadOnlySpan<char> text)
    {
        if (text.Length > TopicLimits.MaxTopicBytes || text.ContainsAnyExcept(Plain))
        {
            return false;
        }

        var hasNoEmptyLevel = text is [not Separator, .., not Separator] && !text.Contains("..", StringComparison.Ordinal);
        return hasNoEmptyLevel && text.Count(Separator) < TopicLimits.MaxLevels;
    }

    private static string? FindLevelError(ReadOnlySpan<char> level, bool isPattern, bool isLast, ref int position)
    {
        if (level.IsEmpty)
        {
            return "an empty level";
        }

        if (level is [SingleLevelChar or MultiLevelChar])
        {
            if (!isPattern)
            {
                return $"the wildcard {level[0]}, which is allowed only in patterns,";
            }

            return level[0] == MultiLevelChar && !isLast ? "levels after >, which is allowed only as the last level," : null;
        }

        var start = position;
        for (var i = 0; i < level.Length; i++)
        {
            position = start + i;
            switch (level[i])
            {
                case SingleLevelChar or MultiLevelChar:
                    return $"{level[i]} within a level";
                case var c when char.IsWhiteSpace(c):
                    return "white space";
                case var c when char.IsControl(c):
                    return "a control character";
                case var c when char.IsHighSurrogate(c) && i + 1 < level.Length && char.IsLowSurrogate(level[i + 1]):
                    i++;
                    break;
                case var c when char.IsSurrogate(c):
                    return "half a surrogate pair";
            }
        }

        return null;
    }

    private static void ThrowIfInvalid(string text, bool isPattern)
    {
        ArgumentNullException.ThrowIfNull(text);
        if (FindError(text, isPattern, out var position) is { } error)
        {
            throw new TopicException(text, position, error, isPattern);
        }
    }
}
