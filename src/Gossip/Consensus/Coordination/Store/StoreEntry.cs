using System.Globalization;
using Gossip.Coordination;
using Gossip.Messaging;

namespace Gossip;

/// <summary>An entry of the store, as it was when it was read. Immutable.</summary>
public sealed class StoreEntry
{
    private readonly MessageTypeRegistry _types;

    /// <summary>Creates an entry, for a test. <see cref="MessagePayload.From{T}(T)"/> encodes its value, but the store keeps a whole number as text.</summary>
    public StoreEntry(string key, MessagePayload value, long version = 1)
        : this(key, value, version, new MessageTypeRegistry())
    {
    }

    internal StoreEntry(StoredEntry entry, MessageTypeRegistry types)
        : this(entry.Key, StoredBundle.Open(entry.Kind, entry.Value), entry.Version, types)
    {
    }

    private StoreEntry(string key, MessagePayload value, long version, MessageTypeRegistry types)
    {
        Key = key;
        Value = value;
        Version = version;
        _types = types;
    }

    /// <summary>Gets the key.</summary>
    public string Key { get; }

    /// <summary>Gets the value with its encoding.</summary>
    public MessagePayload Value { get; }

    /// <summary>
    /// Gets the version of the store at which the entry was written. Pass it to <see cref="SetOptions.IfVersion"/> to write only if the entry has not
    /// changed since.
    /// </summary>
    public long Version { get; }

    /// <summary>Creates an entry that reads its value with a node's types and codecs, for a library that carries entries between processes.</summary>
    internal static StoreEntry Create(string key, MessagePayload value, long version, MessageTypeRegistry types) =>
        new(key, value.Bundle is { } bundle ? new(bundle) : StoredBundle.Open(value.Kind, value.Encoded), version, types);

    /// <summary>Reads the value as text. This also works for a number that <see cref="GossipStore.IncrementAsync"/> wrote.</summary>
    /// <returns>The text.</returns>
    /// <exception cref="PayloadException">The value is not text.</exception>
    public string ReadText() => Value.ReadText();

    /// <summary>Reads the value as text, a number, bytes, or a type of your own. The type needs no registration, except with trimming.</summary>
    /// <typeparam name="T">The type.</typeparam>
    /// <returns>The value, never null.</returns>
    /// <exception cref="PayloadException">The value has a different encoding, or cannot be decoded as the type.</exception>
    public T Read<T>()
    {
        if (typeof(T) == typeof(MessagePayload))
        {
            return (T)(object)Value;
        }

        if (typeof(T) == typeof(object) && Value.Kind is PayloadKind.Text or PayloadKind.Bytes)
        {
            return (T)Value.ReadValue()!;
        }

        // The store keeps whole numbers as text, so that the voters can increment them.
        var mayBeNumber = Value.Kind == PayloadKind.Text && !MessagePayload.IsBuiltInType<T>();
        if (mayBeNumber && long.TryParse(Value.Encoded.Span, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number))
        {
            return _types.Decode<T>(MessagePayload.FromValue(number), ValuePurpose.Stored);
        }

        return _types.Decode<T>(Value, ValuePurpose.Stored);
    }

    /// <summary>Returns the key with the version, for logs.</summary>
    /// <returns>The text.</returns>
    public override string ToString() => $"{Key} (version {Version})";
}
