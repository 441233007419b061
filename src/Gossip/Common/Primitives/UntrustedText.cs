using System.Globalization;
using System.Text;

namespace Gossip.Primitives;

/// <summary>
/// Makes text from other sources (another node, a server, a file) safe for logs, messages and consoles. It replaces line breaks, control characters and
/// characters that change the direction of text, and limits the length.
/// </summary>
internal static class UntrustedText
{
    /// <summary>The default limit in characters: the length of the longest error text that a node sends.</summary>
    public const int MaxLength = 2048;

    /// <summary>The limit in characters for text quoted in a message, so that the message does not repeat a whole file that was given by mistake.</summary>
    public const int MaxQuoted = 100;

    private const char Ellipsis = '…';
    private const char ReplacementChar = '?';

    /// <summary>These two format characters are kept, because emoji and some scripts need them.</summary>
    private const int ZeroWidthNonJoiner = 0x200C;
    private const int ZeroWidthJoiner = 0x200D;

    /// <summary>Cleans text that a message quotes, and cuts it to <see cref="MaxQuoted"/>.</summary>
    public static string Quote(string? text) => Clean(text, MaxQuoted);

    /// <summary>Cleans a message, and leaves out the middle of a long one. Its start names the subject, and its end has the advice.</summary>
    public static string Abridge(string message, int maxLength) =>
        Clean(message.Length <= maxLength ? message : $"{message[..(maxLength / 2)]}{Ellipsis}{message[^(maxLength / 2)..]}", int.MaxValue);

    public static string Clean(string? text, int maxLength = MaxLength)
    {
        if (text is null || (text.Length <= maxLength && !text.AsSpan().ContainsAnyExceptInRange(' ', '~')))
        {
            return text ?? "";
        }

        var clean = new StringBuilder(Math.Min(text.Length, maxLength) + 1);
        Span<char> units = stackalloc char[2];
        foreach (var rune in text.EnumerateRunes())
        {
            if (clean.Length + rune.Utf16SequenceLength > maxLength)
            {
                return clean.Append(Ellipsis).ToString();
            }

            if (Replacement(rune) is { } replacement)
            {
                clean.Append(replacement);
            }
            else
            {
                clean.Append(units[..rune.EncodeToUtf16(units)]);
            }
        }

        return clean.ToString();
    }

    /// <summary>
    /// Returns the given exception for use as an inner exception, or null if a message in its chain has characters that <see cref="Clean"/> would replace.
    /// The whole chain is checked, because loggers also write inner exceptions.
    /// </summary>
    public static Exception? SafeOrNull(Exception cause)
    {
        for (var current = cause; current is not null; current = current.InnerException)
        {
            if (Clean(current.Message, int.MaxValue) != current.Message)
            {
                return null;
            }
        }

        return cause;
    }

    private static char? Replacement(Rune rune) => Rune.GetUnicodeCategory(rune) switch
    {
        UnicodeCategory.LineSeparator or UnicodeCategory.ParagraphSeparator => ' ',
        UnicodeCategory.Control => rune.Value is '\r' or '\n' or '\t' ? ' ' : ReplacementChar,
        UnicodeCategory.Format when rune.Value is not (ZeroWidthNonJoiner or ZeroWidthJoiner) => ReplacementChar,
        _ => null,
    };
}
