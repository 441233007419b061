namespace Gossip.Codecs;

/// <summary>What a way of writing promises to keep.</summary>
internal sealed record ComparisonRules
{
    public static ComparisonRules Exact { get; } = new();

    /// <summary>Whether a converter of the application writes a type. It decides how exact a time is, and what <c>Equals</c> ignores may go.</summary>
    public Predicate<Type> IsConverted { get; init; } = static _ => false;

    /// <summary>Whether comparers, trailing zeros, objects of any type and parsed JSON may change.</summary>
    public bool IsLenient { get; init; }

    /// <summary>Chooses the members of an object that must return equal.</summary>
    public Func<ValueLayout, ValueMember[]> StateOf { get; init; } = static layout => layout.State;
}
