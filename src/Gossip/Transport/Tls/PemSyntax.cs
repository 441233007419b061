using System.Buffers;
using System.Security.Cryptography;
using System.Text;

namespace Gossip.Transport;

/// <summary>Finds the line of a syntax error in a PEM file (RFC 7468). .NET skips a malformed block, and reports only that it found nothing.</summary>
internal static class PemSyntax
{
    private const string Dashes = "-----";
    private const string Begin = $"{Dashes}BEGIN ";

    private static readonly SearchValues<char> BodyCharacters =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789+/= \t\r\n");

    /// <summary>Describes the first syntax error, or returns null if there is none. The description never quotes the file, which may hold a key.</summary>
    public static string? FindError(string? path, byte[]? file)
    {
        var text = Encoding.Latin1.GetString(file ?? []);
        var start = text.IndexOf(Dashes, StringComparison.Ordinal);
        while (start >= 0 && PemEncoding.TryFind(text.AsSpan(start), out var block) && block.Location.Start.Value == 0)
        {
            start = text.IndexOf(Dashes, start + block.Location.End.Value, StringComparison.Ordinal);
        }

        if (start < 0)
        {
            return null;
        }

        var (offset, problem) = Examine(text.AsSpan(start));
        return $"line {text.AsSpan(0, start + offset).Count('\n') + 1} of '{path}' {problem}.";
    }

    private static (int Offset, string Problem) Examine(ReadOnlySpan<char> block)
    {
        var body = block.IndexOf('\n') + 1;
        if (!block.StartsWith(Begin, StringComparison.Ordinal) || !block[..body].TrimEnd().EndsWith(Dashes, StringComparison.Ordinal))
        {
            return (0, $"belongs to no PEM block. A block starts with a line such as {Begin}CERTIFICATE{Dashes}");
        }

        return block[body..].IndexOfAnyExcept(BodyCharacters) is >= 0 and var other && !block[(body + other)..].StartsWith(Dashes, StringComparison.Ordinal)
            ? (body + other, "has a character that is not base64. Copy or export the file again")
            : (0, "begins a PEM block that is cut short, or lacks its END line. Copy or export the file again");
    }
}
