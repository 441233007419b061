using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.InteropServices;
using Gossip.Swim;

namespace Gossip;

/// <summary>A snapshot of a member's metadata: an immutable dictionary with case-sensitive keys in ordinal order. Each change creates a new map.</summary>
[SuppressMessage("Naming", "CA1710:Identifiers should have correct suffix", Justification = "Map is the usual word for it.")]
public sealed class MetadataMap : IReadOnlyDictionary<string, MetadataValue>
{
    private readonly MetadataEntry[] _entries; // ordered by key, without tombstones

    /// <summary>Creates a map with the given entries, for a test.</summary>
    public MetadataMap(IReadOnlyDictionary<string, MetadataValue> entries) =>
        _entries = Empty.With(entries.Select(static entry => MetadataEntry.Create(MetadataKind.User, entry.Key, entry.Value, 1)))._entries;

    private MetadataMap(MetadataEntry[] entries) => _entries = entries;

    /// <summary>An empty map.</summary>
    public static MetadataMap Empty { get; } = new([]);

    /// <summary>The number of keys.</summary>
    public int Count => _entries.Length;

    /// <summary>The keys, in ordinal order.</summary>
    public IEnumerable<string> Keys => _entries.Select(entry => entry.Key);

    /// <summary>The values, in the order of their keys.</summary>
    public IEnumerable<MetadataValue> Values => _entries.Select(entry => entry.Value.GetValueOrDefault());

    /// <summary>Gets the value of a key.</summary>
    /// <param name="key">The key, which is case-sensitive.</param>
    /// <exception cref="MetadataKeyNotFoundException">There is no value under this key.</exception>
    /// <exception cref="ArgumentNullException"><paramref name="key"/> is null.</exception>
    public MetadataValue this[string key] =>
        TryGetValue(key, out var value) ? value : throw new MetadataKeyNotFoundException(key);

    /// <summary>Whether there is a value under a key.</summary>
    /// <param name="key">The key, which is case-sensitive.</param>
    /// <returns>Whether there is a value.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="key"/> is null.</exception>
    public bool ContainsKey(string key) => Find(key) is not null;

    /// <summary>Gets the value of a key, if there is one.</summary>
    /// <param name="key">The key, which is case-sensitive.</param>
    /// <param name="value">The value, or the default value if the key does not exist.</param>
    /// <returns>Whether there is a value.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="key"/> is null.</exception>
    public bool TryGetValue(string key, out MetadataValue value)
    {
        var entry = Find(key);
        value = entry?.Value ?? default;
        return entry is not null;
    }

    /// <summary>Gets a value without converting it, as <see cref="MetadataValue.Get{T}"/> does.</summary>
    /// <typeparam name="T">The type to read, one that <see cref="MetadataValue.TryGet{T}(out T)"/> supports.</typeparam>
    /// <param name="key">The key, which is case-sensitive.</param>
    /// <returns>The value.</returns>
    /// <exception cref="MetadataKeyNotFoundException">There is no value under this key.</exception>
    /// <exception cref="MetadataTypeException">The value is of a different kind, or <typeparamref name="T"/> cannot hold it exactly.</exception>
    /// <exception cref="ArgumentNullException"><paramref name="key"/> is null.</exception>
    public T Get<T>(string key) => this[key].Get<T>();

    /// <summary>Tries to get a value without converting it, as <see cref="MetadataValue.TryGet{T}(out T)"/> does.</summary>
    /// <typeparam name="T">The type to read, one that <see cref="MetadataValue.TryGet{T}(out T)"/> supports.</typeparam>
    /// <param name="key">The key, which is case-sensitive.</param>
    /// <param name="value">The value, or the default of <typeparamref name="T"/>.</param>
    /// <returns>True if the key exists and its value can be read as a <typeparamref name="T"/>.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="key"/> is null.</exception>
    public bool TryGet<T>(string key, [MaybeNullWhen(false)] out T value)
    {
        value = default;
        return TryGetValue(key, out var found) && found.TryGet(out value);
    }

    /// <summary>Converts a value as <see cref="MetadataValue.TryConvert{T}(out T)"/> does.</summary>
    /// <typeparam name="T">The type to read, one that <see cref="MetadataValue.TryGet{T}(out T)"/> supports.</typeparam>
    /// <param name="key">The key, which is case-sensitive.</param>
    /// <param name="value">The converted value, or the default of <typeparamref name="T"/>.</param>
    /// <returns>True if the key exists and its value can be converted.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="key"/> is null.</exception>
    public bool TryConvert<T>(string key, [MaybeNullWhen(false)] out T value)
    {
        value = default;
        return TryGetValue(key, out var found) && found.TryConvert(out value);
    }

    /// <summary>Converts a value as <see cref="MetadataValue.TryConvert{T}(out T)"/> does, or returns a fallback.</summary>
    /// <typeparam name="T">The type to read, one that <see cref="MetadataValue.TryGet{T}(out T)"/> supports.</typeparam>
    /// <param name="key">The key, which is case-sensitive.</param>
    /// <param name="fallback">The value to return if the key does not exist or its value cannot be converted.</param>
    /// <returns>The converted value, or <paramref name="fallback"/>.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="key"/> is null.</exception>
    public T ConvertOr<T>(string key, T fallback) => TryConvert<T>(key, out var value) ? value : fallback;

    /// <summary>Gets the time at which a value was set, by the clock of the member that set it.</summary>
    /// <param name="key">The key, which is case-sensitive.</param>
    /// <returns>The timestamp, or null when there is no value.</returns>
    /// <exception cref="ArgumentNullException"><paramref name="key"/> is null.</exception>
    public HybridTimestamp? GetTimestamp(string key) => Find(key) is { } entry ? new HybridTimestamp(entry.Stamp) : null;

    /// <inheritdoc/>
    public IEnumerator<KeyValuePair<string, MetadataValue>> GetEnumerator()
    {
        foreach (var entry in _entries)
        {
            yield return KeyValuePair.Create(entry.Key, entry.Value.GetValueOrDefault());
        }
    }

    /// <inheritdoc/>
    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    /// <summary>Gets a map without some of its entries, and with further keys. Returns this instance if that changes nothing.</summary>
    internal MetadataMap With(IEnumerable<MetadataEntry> added, IEnumerable<MetadataEntry>? removed = null)
    {
        List<MetadataEntry>? entries = null;
        foreach (var entry in removed ?? [])
        {
            entries ??= [.. _entries];
            entries.RemoveAt(IndexOf(CollectionsMarshal.AsSpan(entries), entry.Key));
        }

        foreach (var entry in added)
        {
            entries ??= [.. _entries];
            entries.Insert(~IndexOf(CollectionsMarshal.AsSpan(entries), entry.Key), entry);
        }

        if (entries is null || entries.SequenceEqual(_entries))
        {
            return this;
        }

        return entries.Count == 0 ? Empty : new MetadataMap([.. entries]);
    }

    private static int IndexOf(ReadOnlySpan<MetadataEntry> entries, string key) => entries.BinarySearch(new SoughtKey(key));

    private MetadataEntry? Find(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        var index = IndexOf(_entries, key);
        return index >= 0 ? _entries[index] : null;
    }

    private readonly struct SoughtKey(string key) : IComparable<MetadataEntry>
    {
        public int CompareTo(MetadataEntry? other) => string.CompareOrdinal(key, other!.Key);
    }
}
