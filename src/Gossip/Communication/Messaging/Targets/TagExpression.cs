using System.Diagnostics.CodeAnalysis;
using Gossip.Messaging;

namespace Gossip;

/// <summary>A condition on the tags of a member, such as <c>web &amp; !canary | admin</c>. Immutable.</summary>
/// <remarks>
/// <c>!</c> has the highest precedence, followed by <c>&amp;</c> and then <c>|</c>. Use parentheses for grouping. A tag consists of any characters
/// except white space and <c>! &amp; | ( ) "</c>. A tag in double quotes can contain these characters, too. Inside the quotes, write <c>\"</c> and
/// <c>\\</c> for a quotation mark and a backslash. Tags are case-sensitive.
/// </remarks>
public sealed class TagExpression
{
    /// <summary>The largest length of an expression in characters: 4096.</summary>
    public const int MaxLength = 4096;

    /// <summary>The maximum nesting depth: 64. Each parenthesised group and each negation adds one level, and so does the innermost tag.</summary>
    public const int MaxDepth = 64;

    private readonly string _text;
    private readonly Func<ClusterMember, bool> _condition;

    private TagExpression(string text, Func<ClusterMember, bool> condition) => (_text, _condition) = (text, condition);

    /// <summary>Parses an expression.</summary>
    /// <param name="text">The expression, 1 to <see cref="MaxLength"/> characters.</param>
    /// <returns>The expression.</returns>
    /// <exception cref="TagExpressionException">The text is not a valid expression. The message gives the error and its position.</exception>
    public static TagExpression Parse(string text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return new TagExpression(text, TagExpressionParser.Parse(text));
    }

    /// <summary>Parses an expression, if the text is valid.</summary>
    /// <param name="text">The text, or null.</param>
    /// <param name="expression">The parsed expression, or null if the text is not valid.</param>
    /// <returns>Whether the text is a valid expression.</returns>
    public static bool TryParse([NotNullWhen(true)] string? text, [NotNullWhen(true)] out TagExpression? expression)
    {
        try
        {
            expression = text is null ? null : Parse(text);
        }
        catch (TagExpressionException)
        {
            expression = null;
        }

        return expression is not null;
    }

    /// <summary>Whether the tags of a member satisfy the expression.</summary>
    /// <param name="member">The member.</param>
    /// <returns>True if the member's tags satisfy the expression.</returns>
    public bool Matches(ClusterMember member)
    {
        ArgumentNullException.ThrowIfNull(member);
        return _condition(member);
    }

    /// <summary>Returns the original text.</summary>
    /// <returns>The text.</returns>
    public override string ToString() => _text;
}
