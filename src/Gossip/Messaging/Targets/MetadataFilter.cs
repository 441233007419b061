namespace Gossip;

/// <summary>
/// A condition on one metadata key of a member. Values are converted with <see cref="MetadataValue.ToString"/> and compared ordinally. Immutable.
/// </summary>
public sealed class MetadataFilter
{
    private const string Wildcard = "*";
    private const char ContainsPrefix = '~';

    private readonly Func<string, bool>? _condition; // null if any value matches
    private readonly string _criterion;

    private MetadataFilter(string key, string criterion, Func<string, bool>? condition)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        Key = key;
        _criterion = criterion;
        _condition = condition;
    }

    /// <summary>The key, which is case-sensitive.</summary>
    public string Key { get; }

    /// <summary>Creates a filter for an exact value.</summary>
    /// <param name="key">The key, which is case-sensitive.</param>
    /// <param name="value">The value as text. <c>*</c> and <c>~</c> have no special meaning here.</param>
    /// <returns>The filter.</returns>
    /// <exception cref="ArgumentException">The key is empty.</exception>
    public static MetadataFilter IsEqual(string key, string value)
    {
        ArgumentNullException.ThrowIfNull(value);
        return new MetadataFilter(key, value, text => text == value);
    }

    /// <summary>Creates a filter that matches if the key exists, whatever its value.</summary>
    /// <param name="key">The key, which is case-sensitive.</param>
    /// <returns>The filter.</returns>
    /// <exception cref="ArgumentException">The key is empty.</exception>
    public static MetadataFilter Exists(string key) => new(key, Wildcard, null);

    /// <summary>Creates a filter for values that contain a substring.</summary>
    /// <param name="key">The key, which is case-sensitive.</param>
    /// <param name="part">The substring, which is case-sensitive.</param>
    /// <returns>The filter.</returns>
    /// <exception cref="ArgumentException">The key is empty.</exception>
    public static MetadataFilter Contains(string key, string part)
    {
        ArgumentNullException.ThrowIfNull(part);
        return new MetadataFilter(key, ContainsPrefix + part, text => text.Contains(part, StringComparison.Ordinal));
    }

    /// <summary>
    /// Parses a criterion: <c>*</c> for any value, <c>~text</c> for values that contain the text, and anything else for an exact value.
    /// </summary>
    /// <param name="key">The key, which is case-sensitive.</param>
    /// <param name="criterion">The criterion.</param>
    /// <returns>The filter.</returns>
    /// <exception cref="ArgumentException">The key is empty.</exception>
    public static MetadataFilter Parse(string key, string criterion)
    {
        ArgumentNullException.ThrowIfNull(criterion);
        return criterion switch
        {
            Wildcard => Exists(key),
            [ContainsPrefix, ..] => Contains(key, criterion[1..]),
            _ => IsEqual(key, criterion),
        };
    }

    /// <summary>Whether the metadata of a member satisfies the filter.</summary>
    /// <param name="member">The member.</param>
    /// <returns>True if the filter matches. False if it does not, or if the member has no such key.</returns>
    public bool Matches(ClusterMember member)
    {
        ArgumentNullException.ThrowIfNull(member);
        return member.Metadata.TryGetValue(Key, out var value) && _condition?.Invoke(value.ToString()) != false;
    }

    /// <summary>Formats the key and the criterion.</summary>
    /// <returns>The text.</returns>
    public override string ToString() => $"{Key}={_criterion}";
}
