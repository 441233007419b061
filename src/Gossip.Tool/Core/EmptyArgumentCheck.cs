using System.CommandLine;
using System.CommandLine.Parsing;

namespace Gossip.Tool;

/// <summary>Finds the empty or missing words that a script's unset variable leaves. A command could take them for "all", "any" or another word.</summary>
internal static class EmptyArgumentCheck
{
    /// <summary>The commands that change nothing, and for which an empty word has a meaning.</summary>
    private static readonly string[] Readers = ["list", "watch", "export", CompletionVerb.CompleteCommand];

    /// <summary>The arguments that are data.</summary>
    private static readonly string[] Data = [MessageContent.ArgumentName, MisspeltOptions.CommandArgument];

    /// <summary>Describes the first such word, or returns null.</summary>
    public static string? Find(ParseResult parsed)
    {
        if (Readers.Contains(parsed.CommandResult.Command.Name, StringComparer.Ordinal))
        {
            return null;
        }

        if (FindNameAfterDashes(parsed) is { } name)
        {
            return $"{name} is missing before --.";
        }

        var results = parsed.CommandResult.Children.Concat(parsed.RootCommandResult.Children.OfType<OptionResult>());
        var empty = results.Where(static result => result.Tokens.Any(static token => token.Value.Length == 0)).Select(NameOf);
        return empty.Except(Data, StringComparer.Ordinal).FirstOrDefault() is { } symbol ? $"{symbol} is empty." : null;
    }

    private static string NameOf(SymbolResult result) => result is OptionResult option ? option.Option.Name : ((ArgumentResult)result).Argument.Name;

    /// <summary>In <c>lock -- program</c>, the program would become the lock's name. Only a name that looks like an option belongs there.</summary>
    private static string? FindNameAfterDashes(ParseResult parsed)
    {
        if (parsed.CommandResult.Command.Arguments is not [var name, { Name: MisspeltOptions.CommandArgument }]
            || parsed.GetResult(name)?.Tokens is not [var word])
        {
            return null;
        }

        var afterDashes = parsed.Tokens.SkipWhile(static token => token.Type != TokenType.DoubleDash);
        return afterDashes.Contains(word, ReferenceEqualityComparer.Instance) && !word.Value.StartsWith('-') ? name.Name : null;
    }
}
