using System.CommandLine;
using System.CommandLine.Parsing;
using System.Text.RegularExpressions;

namespace Gossip.Tool;

/// <summary>Finds options that a verb does not have. The parser takes them for arguments, so they would be sent as content or used as keys.</summary>
internal static partial class MisspeltOptions
{
    /// <summary>The name of the argument that takes a program. The words after its first one are the program's own.</summary>
    public const string CommandArgument = "COMMAND";

    /// <summary>Gets the first word before <c>--</c> that looks like an option but was not read as one, or null.</summary>
    public static string? Find(ParseResult parsed, IReadOnlyList<string> words)
    {
        var beforeDashes = parsed.Tokens.TakeWhile(static token => token.Type != TokenType.DoubleDash).ToHashSet(ReferenceEqualityComparer.Instance);
        var arguments = parsed.CommandResult.Children.OfType<ArgumentResult>()
            .SelectMany(static result => result.Argument.Name == CommandArgument ? result.Tokens.Take(1) : result.Tokens)
            .Where(token => beforeDashes.Contains(token))
            .Select(static token => token.Value)
            .ToList();
        var options = parsed.CommandResult.Command.Options.Concat(parsed.RootCommandResult.Command.Options);

        // The parser splits words with one dash: -json becomes -j -s "on", and -verbos becomes -v and the argument "erbos".
        var splitWords = words.Where(word => word.StartsWith('-') && !parsed.Tokens.Any(token => token.Value == word));
        return arguments.Find(OptionPattern.IsMatch) ?? splitWords.FirstOrDefault(word => options.Any(option => option.Name == $"-{word}")
            || arguments.Exists(rest => word.EndsWith(rest, StringComparison.Ordinal) && !words.Contains(rest, StringComparer.Ordinal)));
    }

    /// <summary>Negative numbers, sentences and PEM blocks do not match.</summary>
    [GeneratedRegex(@"^--?\p{L}[\w-]*(?:\z|[=:])", RegexOptions.None, matchTimeoutMilliseconds: Timeout.Infinite)]
    private static partial Regex OptionPattern { get; }
}
