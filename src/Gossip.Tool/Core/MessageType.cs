using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;

namespace Gossip.Tool;

/// <summary>Defines the TYPE argument, the name or number of a message type.</summary>
internal static class MessageType
{
    public static Argument<int> Argument() => new("TYPE")
    {
        Description = "The name of the message type, such as Shop.Order or its alias, or its number",
        CustomParser = static result => Parse(result)[0],
    };

    public static Argument<int[]> Arguments() => new("TYPE")
    {
        Description = "The names or numbers of the message types",
        Arity = ArgumentArity.OneOrMore,
        CustomParser = Parse,
    };

    /// <summary>A name begins with a letter, so that a mistyped number or option is not taken for one.</summary>
    public static int? Find(string text) => text is [var first, ..] && char.IsLetter(first) ? MessageTypeNumber.FromName(text)
        : int.TryParse(text, NumberStyles.Integer, CultureInfo.InvariantCulture, out var number)
            && number is >= MessageTypeNumber.FirstLibrary and <= MessageTypeNumber.Max ? number
        : null;

    public static string Refusal(string text) =>
        $"{text} is not a valid message type: choose a number from {MessageTypeNumber.FirstUser} to {MessageTypeNumber.Max}, or the name of a type.";

    private static int[] Parse(ArgumentResult result)
    {
        if (result.Tokens.FirstOrDefault(static token => Find(token.Value) is null) is { } wrong)
        {
            result.AddError(Refusal(wrong.Value));
        }

        return [.. result.Tokens.Select(static token => Find(token.Value) ?? 0)];
    }
}
