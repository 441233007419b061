using System.CommandLine;
using System.CommandLine.Parsing;
using Gossip.Primitives;

namespace Gossip.Tool;

/// <summary>The options that all verbs have.</summary>
internal static class CommonOptions
{
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(5);

    public static readonly Option<bool> Json =
        new("--json", "-j") { Description = "Print JSON: one value, or one per line if the command streams results", Recursive = true };
    public static readonly Option<TimeSpan?> Timeout = Duration("--timeout", "How long other nodes may take to respond. Default: 5s", "-t");
    public static readonly Option<bool> Verbose = new("--verbose", "-v") { Description = "Show the log of the tool's node", Recursive = true };

    static CommonOptions() => Timeout.Recursive = true;

    /// <summary>Creates an option for a duration. It accepts the same formats as the configuration.</summary>
    public static Option<TimeSpan?> Duration(string name, string description, params string[] aliases) =>
        new(name, aliases) { Description = description, HelpName = "DURATION", CustomParser = static result => ParseDuration(result, allowsZero: false) };

    /// <summary>Creates an option for one value of an enum. The default parser would also take lists and undefined numbers.</summary>
    public static Option<T> Choice<T>(string name, string description)
        where T : struct, Enum => new(name) { Description = description, CustomParser = ParseChoice<T> };

    private static T ParseChoice<T>(ArgumentResult result)
        where T : struct, Enum
    {
        var text = result.Tokens[^1].Value;
        if (!TextValue.TryParseEnum(text, out T choice))
        {
            result.AddError($"'{text}' is not a valid choice: use one of {string.Join(", ", Enum.GetNames<T>())}.");
        }

        return choice;
    }

    /// <summary>Creates an option for a duration that may be 0.</summary>
    public static Option<TimeSpan?> DurationOrZero(string name, string description) =>
        new(name) { Description = description, HelpName = "DURATION", CustomParser = static result => ParseDuration(result, allowsZero: true) };

    private static TimeSpan? ParseDuration(ArgumentResult result, bool allowsZero)
    {
        var text = result.Tokens[^1].Value;
        var shortest = allowsZero ? TimeSpan.Zero : TimeSpan.FromTicks(1);
        if (TextValue.TryParseDuration(text, out var duration) && duration >= shortest)
        {
            return duration;
        }

        result.AddError($"'{text}' is not a valid duration: use {(allowsZero ? "0 or " : "")}a time above zero, such as 500ms, 10s, 5m or 00:00:10.");
        return null;
    }
}
