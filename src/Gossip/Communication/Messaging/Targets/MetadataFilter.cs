namespace Gossip;

/// <summary>
/// A condition on one metadata key of a member. Values are converted with <see cref="MetadataValue.ToString"/> and compared ordinally. Immutable.
/// </summary>
public sealed class MetadataFilter
{
    private const string Wildcard = "*";
    private const char ContainsPrefix = '~';

    private readonly Test _test;
    private readonly string _text;

    private MetadataFilter(string key, Test test, string text)
    {
        ArgumentException.ThrowIfNullOrEmpty(key);
        Key = key;
        _test = test;
        _text = text;
    }

    internal enum Test
    {
        Exists,
        IsEqual,
        Contains,
    }

    /// <summary>The key, which is case-sensitive.</summary>
    public string Key { get; }

    /// <summary>Equal for filters that match the same members.</summary>
    internal (string Key, Test Test, string Text) Identity => (Key, _test, _text);

    /// <summary>Creates a filter for an exact value.</summary>
    /// <param name="key">The key, which is case-sensitive.</param>
    /// <param name="value">The value as text. <c>*</c> and <c>~</c> have no special meaning here.</param>
    /// <returns>The filter.</returns>
    /// <exception cref="ArgumentException">The key is empty.</exception>
    public static MetadataFilter IsEqual(string key, string value)
    {
        ArgumentNullException.ThrowIfNull(value);
        return new MetadataFilter(key, Test.IsEqual, value);
    }

    /// <summary>Creates a filter that matches if the key exists, whatever its value.</summary>
    /// <param name="key">The key, which is case-sensitive.</param>
    /// <returns>The filter.</returns>
    /// <exception cref="ArgumentException">The key is empty.</exception>
    public static MetadataFilter Exists(string key) => new(key, Test.Exists, Wildcard);

    /// <summary>Creates a filter for values that contain a substring.</summary>
    /// <param name="key">The key, which is case-sensitive.</param>
    /// <param name="part">The substring, which is case-sensitive.</param>
    /// <returns>The filter.</returns>
    /// <exception cref="ArgumentException">The key is empty.</exception>
    public static MetadataFilter Contains(string key, string part)
    {
        ArgumentNullException.ThrowIfNull(part);
        return new MetadataFilter(key, Test.Contains, part);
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
        return member.Metadata.TryGetValue(Key, out var value) && _test switch
        {
            Test.IsEqual => value.ToString() == _text,
            Test.Contains => value.ToString().Contains(_text, StringComparison.Ordinal),
            _ => true,
        };
    }

    /// <summary>Formats the key and the criterion.</summary>
    /// <returns>The text.</returns>
    public override string ToString() => _test == Test.Contains ? $"{Key}={ContainsPrefix}{_text}" : $"{Key}={_text}";
}
