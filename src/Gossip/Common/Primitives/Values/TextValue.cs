using System.Globalization;
using System.Numerics;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;

namespace Gossip.Primitives;

/// <summary>
/// Parses values the way people write them in files, environment variables and shells. A value may be surrounded by whitespace, or by the quotation marks
/// that <c>docker run --env-file</c> does not strip.
/// </summary>
internal static partial class TextValue
{
    private const string CommaOnly = ",";

    /// <summary>
    /// The characters that separate the entries in a list of addresses or networks. The exception is text that contains '|', which joins two addresses of one
    /// node. Spaces may surround the '|', so such text is split at <see cref="NonSpaceSeparators"/>.
    /// </summary>
    private const string AnySeparator = ",; \t\r\n";
    private const string NonSpaceSeparators = ",;\r\n";
    private const char AddressSeparator = '|';

    private const string Letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

    /// <summary>The units of IEC 80000-13, and their short forms in Kubernetes. A bare K, M or G is 1024 to Docker and 1000 to others, so it is none.</summary>
    private static readonly (string Unit, int Bytes)[] SizeUnits =
    [
        ("B", 1), ("KiB", 1 << 10), ("MiB", 1 << 20), ("GiB", 1 << 30), ("Ki", 1 << 10), ("Mi", 1 << 20), ("Gi", 1 << 30),
        ("kB", 1_000), ("MB", 1_000_000), ("GB", 1_000_000_000),
    ];

    private static readonly (string Unit, double Seconds)[] Units = [("ms", 0.001), ("s", 1), ("m", 60), ("min", 60), ("h", 3600)];

    /// <summary>Removes spaces and quotation marks around a value.</summary>
    public static string Unquote(string text)
    {
        var unquoted = text.AsSpan().Trim();
        while (unquoted.Length > 1 && unquoted[0] is '"' or '\'' && unquoted[^1] == unquoted[0])
        {
            unquoted = unquoted[1..^1].Trim();
        }

        return unquoted.ToString();
    }

    /// <summary>
    /// Gets the first unexpanded variable in a text, such as <c>$ZONE</c> in <c>zone-$ZONE</c>, or null. It recognises shell, Kubernetes and Windows syntax.
    /// </summary>
    public static string? FindVariable(string? text) => text is not null && VariablePattern().Match(text) is { Success: true } match ? match.Value : null;

    /// <summary>Whether a text seems to end with a comment. The environment files of Docker and systemd keep one as a part of the value.</summary>
    public static bool HasComment(string? text) =>
        text is not null && (text.StartsWith('#') || text.Contains(" #", StringComparison.Ordinal) || text.Contains("\t#", StringComparison.Ordinal));

    /// <summary>Splits a value into the entries of a list.</summary>
    /// <param name="text">The value.</param>
    /// <param name="commasOnly">Whether only commas separate entries, as with tags, which may contain any other character.</param>
    public static IEnumerable<string> SplitList(string text, bool commasOnly = false)
    {
        var separators = AnySeparator;
        if (commasOnly)
        {
            separators = CommaOnly;
        }
        else if (text.Contains(AddressSeparator, StringComparison.Ordinal))
        {
            separators = NonSpaceSeparators;
        }

        return Unquote(text).Split(separators.ToCharArray(), StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries).Select(Unquote);
    }

    /// <summary>Whether a comma-separated list has an empty entry, which is what an unset variable leaves behind.</summary>
    /// <param name="text">The value.</param>
    /// <param name="mayEndWithComma">Whether a comma at the end is allowed, and does not count as an empty entry.</param>
    public static bool HasEmptyEntry(string? text, bool mayEndWithComma)
    {
        var parts = Unquote(text ?? "").Split(',');
        return parts.Length > 1 && parts.SkipLast(mayEndWithComma ? 1 : 0).Any(string.IsNullOrWhiteSpace);
    }

    /// <summary>Gets the entries of a configuration list, given either as numbered keys or as one value with separators.</summary>
    public static IEnumerable<string> SplitList(IConfiguration list, bool commasOnly = false) =>
        list.GetChildren()
            .Select(static entry => entry.Value)
            .Prepend((list as IConfigurationSection)?.Value)
            .OfType<string>()
            .SelectMany(value => SplitList(value, commasOnly));

    /// <summary>Gets the entries of a file that has one on each line, with their line numbers from 1. A '#' begins a comment.</summary>
    public static IEnumerable<(string Text, int Line)> SplitLines(TextReader file)
    {
        for (var number = 1; file.ReadLine() is { } line; number++)
        {
            if (line.Split('#')[0].Trim() is { Length: > 0 } text)
            {
                yield return (text, number);
            }
        }
    }

    public static bool TryParseBoolean(string text, out bool flag)
    {
        flag = text.ToUpperInvariant() is "TRUE" or "YES" or "ON" or "1";
        return flag || text.ToUpperInvariant() is "FALSE" or "NO" or "OFF" or "0";
    }

    /// <summary>Parses a duration. <c>00:00:10</c>, <c>10s</c> and <c>10</c> all mean ten seconds.</summary>
    /// <remarks>
    /// <see cref="TimeSpan"/> would parse <c>10</c> as ten days, which no option allows. It would parse <c>0:10</c> as ten minutes, although many people
    /// mean ten seconds, so that form is rejected.
    /// </remarks>
    public static bool TryParseDuration(string text, out TimeSpan duration)
    {
        duration = default;
        if (text.Contains(':', StringComparison.Ordinal))
        {
            return text.AsSpan().Count(':') > 1 && TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out duration);
        }

        var digits = text.AsSpan().TrimEnd(Letters);
        var unit = text[digits.Length..];
        var seconds = unit.Length == 0 ? 1 : Units.FirstOrDefault(known => known.Unit.Equals(unit, StringComparison.OrdinalIgnoreCase)).Seconds;
        if (seconds == 0
            || !double.TryParse(digits, NumberStyles.AllowDecimalPoint | NumberStyles.AllowTrailingWhite, CultureInfo.InvariantCulture, out var number)
            || !double.IsFinite(number) || number * seconds > TimeSpan.MaxValue.TotalSeconds / 2)
        {
            return false;
        }

        duration = TimeSpan.FromSeconds(number * seconds);
        return true;
    }

    public static bool TryParseInteger<T>(string text, out T number)
        where T : struct, IBinaryInteger<T> => T.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number);

    /// <summary>Parses a whole number of bytes that fits the type. <c>65536</c>, <c>64KiB</c> and <c>0.0625 MiB</c> are the same size.</summary>
    public static bool TryParseSize<T>(string text, out T size)
        where T : struct, IBinaryInteger<T>
    {
        var digits = text.AsSpan().TrimEnd(Letters);
        var unit = text[digits.Length..];
        var factor = SizeUnits.FirstOrDefault(known => known.Unit.Equals(unit, StringComparison.OrdinalIgnoreCase)).Bytes;
        return factor > 0 && decimal.TryParse(digits.TrimEnd(), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
            && number <= long.MaxValue
            ? T.TryParse((number * factor).ToString(CultureInfo.InvariantCulture), NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out size)
            : TryParseInteger(text, out size);
    }

    /// <summary>Parses one name or its number. <see cref="Enum"/> would combine the bits of <c>A,B</c>, which can give a third choice.</summary>
    public static bool TryParseEnum<T>(string text, out T choice)
        where T : struct, Enum =>
        Enum.TryParse(text, ignoreCase: true, out choice) && Enum.IsDefined(choice) && !text.Contains(',', StringComparison.Ordinal);

    /// <summary>
    /// Matches a variable. In the form <c>$NAME</c>, without brackets, the name must be in capitals, because other texts may contain a '$' as well.
    /// </summary>
    [GeneratedRegex(
        @"\$[A-Z_][A-Z0-9_]{0,99}\b|\$\{\w[^}]{0,99}\}|\$\(\w{1,99}\)|%[A-Za-z_]\w{0,99}%", RegexOptions.CultureInvariant, matchTimeoutMilliseconds: 1000)]
    private static partial Regex VariablePattern();
}
