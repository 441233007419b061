using System.Diagnostics.CodeAnalysis;
using Gossip.Topics;

namespace Gossip;

/// <summary>A pattern that selects the topics of a subscription.</summary>
/// <remarks>
/// Topics have levels that are separated by dots, such as <c>orders.eu.created</c>. In a pattern, <c>*</c> matches exactly one level, and a final
/// <c>&gt;</c> matches one or more levels: <c>orders.*.created</c>, <c>orders.&gt;</c>. Levels are case-sensitive, and contain no white space and no
/// control characters. A topic or pattern has 1 to <see cref="MaxLevels"/> levels and at most <see cref="MaxBytes"/> bytes of UTF-8.
/// </remarks>
public sealed class TopicPattern
{
    /// <summary>The largest size of a topic or pattern, in bytes of UTF-8: 256.</summary>
    public const int MaxBytes = TopicLimits.MaxTopicBytes;

    /// <summary>The largest number of levels of a topic or pattern: 32.</summary>
    public const int MaxLevels = TopicLimits.MaxLevels;

    private readonly string _text;
    private readonly TopicTrie<TopicPattern> _trie = new();

    private TopicPattern(string text)
    {
        _text = text;
        _trie.Add(text, this);
    }

    /// <summary>Parses a pattern.</summary>
    /// <param name="text">The pattern.</param>
    /// <returns>The pattern.</returns>
    /// <exception cref="TopicException">The text is not a valid pattern. The message gives the error and its position.</exception>
    public static TopicPattern Parse(string text)
    {
        TopicSyntax.ThrowIfInvalidPattern(text);
        return new TopicPattern(text);
    }

    /// <summary>Parses a pattern, if the text is valid.</summary>
    /// <param name="text">The text, or null.</param>
    /// <param name="pattern">The parsed pattern, or null if the text is not valid.</param>
    /// <returns>Whether the text is a valid pattern.</returns>
    public static bool TryParse([NotNullWhen(true)] string? text, [NotNullWhen(true)] out TopicPattern? pattern)
    {
        pattern = text is not null && TopicSyntax.FindError(text, isPattern: true, out _) is null ? new TopicPattern(text) : null;
        return pattern is not null;
    }

    /// <summary>Whether a topic matches the pattern.</summary>
    /// <param name="topic">The topic.</param>
    /// <returns>Whether it matches.</returns>
    /// <exception cref="TopicException">The topic is not valid.</exception>
    public bool Matches(string topic)
    {
        TopicSyntax.ThrowIfInvalidTopic(topic);
        List<TopicPattern> found = [];
        _trie.Match(topic, found);
        return found.Count > 0;
    }

    /// <summary>Returns the original text.</summary>
    /// <returns>The text.</returns>
    public override string ToString() => _text;
}
