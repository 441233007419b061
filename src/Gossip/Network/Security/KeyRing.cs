using Gossip.Primitives;

namespace Gossip.Security;

/// <summary>
/// An immutable set of keys. The primary key encrypts packets, and any key can decrypt them. A key change creates a new ring, so each packet is processed
/// with one consistent set of keys.
/// </summary>
internal sealed class KeyRing
{
    public const int MaxKeys = 16;

    public static readonly KeyRing Empty = new([]);

    private readonly RingKey[] _keys;

    private KeyRing(RingKey[] keys) => _keys = keys;

    /// <summary>The key that encrypts packets; null when the ring is empty and packets are sent as plaintext.</summary>
    public RingKey? Primary => _keys.Length == 0 ? null : _keys[0];

    /// <summary>The keys, the primary key first.</summary>
    public ReadOnlySpan<RingKey> Keys => _keys;

    /// <exception cref="GossipKeyException">A key is malformed, two keys have the same id, or there are more than <see cref="MaxKeys"/>.</exception>
    public static KeyRing Parse(IEnumerable<string> keys) => keys.Aggregate(Empty, (ring, key) => ring.With(RingKey.Parse(key)));

    public RingKey? Find(byte id)
    {
        foreach (var key in _keys)
        {
            if (key.Id == id)
            {
                return key;
            }
        }

        return null;
    }

    public bool Contains(Bits128 fingerprint) => Array.Exists(_keys, key => key.Fingerprint == fingerprint);

    /// <summary>Returns a ring with the key at the end. A ring that already has the key is returned as it is.</summary>
    /// <exception cref="GossipKeyException">Another key has the same id, or the ring is full.</exception>
    public KeyRing With(RingKey key)
    {
        if (Find(key.Id) is { } known)
        {
            // A packet identifies its key only by this one-byte id, so the id must select exactly one key.
            return known.Fingerprint == key.Fingerprint
                ? this
                : throw new GossipKeyException(
                    $"Two different keys have the id {key}, which is computed from the key. Generate another key with GossipKeys.Generate().");
        }

        return _keys.Length < MaxKeys
            ? new KeyRing([.. _keys, key])
            : throw new GossipKeyException($"A node can have {MaxKeys} keys at most. Remove keys that no node uses.");
    }

    /// <summary>Returns a ring in which the key is the primary one.</summary>
    public KeyRing WithPrimary(RingKey key) => new([key, .. _keys.Where(other => other != key)]);

    public KeyRing Without(RingKey key) => new([.. _keys.Where(other => other != key)]);
}
