using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using Gossip.Security;

namespace Gossip;

/// <summary>
/// The keys that encrypt and authenticate all packets of a node. They can be changed while the node runs. The node seals its packets with the primary
/// key, and opens packets that are sealed with any of its keys. Thread-safe.
/// </summary>
/// <remarks>
/// <para>To change the key of a running cluster, follow these steps on any one node:</para>
/// <list type="number">
/// <item><description>Add the new key to all members with <see cref="AddEverywhereAsync"/>. In <see cref="GossipOptions.EncryptionKeys"/>, put it after the
/// old key, for restarts.</description></item>
/// <item><description>Make all members seal with the new key with <see cref="UseEverywhereAsync"/>. In the options, put it before the old key.</description></item>
/// <item><description>Wait some seconds, or the longest timeout of your requests, until all packets that were sealed with the old key have
/// arrived.</description></item>
/// <item><description>Remove the old key from all members with <see cref="RemoveEverywhereAsync"/>, and from the options.</description></item>
/// </list>
/// <para>
/// <see cref="Add"/>, <see cref="Use"/> and <see cref="Remove"/> change the keys of this node alone. Use them on clients, which the methods above do
/// not reach, and after a leak: a new key must not travel sealed with a key that others may have.
/// </para>
/// <para>A node drops all packets that are sealed with a key that it does not have, as if the network between both nodes were cut.</para>
/// </remarks>
[DebuggerDisplay("{ToString(),nq}")]
public sealed partial class GossipKeys
{
    private const int IdLength = 2;

    private readonly Lock _gate = new();
    private volatile KeyRing _ring;

    internal GossipKeys(KeyRing ring) => _ring = ring;

    /// <summary>
    /// Gets the ids of all keys, the primary key first. An id is two hexadecimal digits of a hash of the key, and no secret. Empty when packets are
    /// sent as plaintext.
    /// </summary>
    public IReadOnlyList<string> Ids => [.. _ring.Keys.ToArray().Select(key => key.ToString())];

    /// <summary>Gets the id of the key that seals the packets of this node; null when packets are sent as plaintext.</summary>
    public string? Primary => _ring.Primary?.ToString();

    internal KeyRing Ring => _ring;

    /// <summary>Generates a random key for AES-256-GCM.</summary>
    /// <returns>32 random bytes in base64. Keep the key as you keep passwords: with it, anyone can read and write all messages of the cluster.</returns>
    public static string Generate() => Generate(GossipCipher.Aes256Gcm);

    /// <summary>Generates a random key for a cipher.</summary>
    /// <param name="cipher">The cipher.</param>
    /// <returns>
    /// 32 random bytes in base64. For ciphers other than AES-256-GCM, the name of the cipher and a colon come first. Keep the key as you keep passwords:
    /// with it, anyone can read and write all messages of the cluster.
    /// </returns>
    /// <exception cref="GossipKeyException">This platform does not have the cipher.</exception>
    public static string Generate(GossipCipher cipher)
    {
        if (SealCipher.FindProblem(cipher) is { } obstacle)
        {
            throw new GossipKeyException(obstacle);
        }

        Span<byte> bytes = stackalloc byte[RingKey.Size];
        RandomNumberGenerator.Fill(bytes);
        var text = KeyText.Format(cipher, bytes);
        CryptographicOperations.ZeroMemory(bytes);
        return text;
    }

    /// <summary>Computes the id and the fingerprint that identify a key in results and logs.</summary>
    /// <param name="key">The key, in the format of <see cref="GossipOptions.EncryptionKeys"/>.</param>
    /// <returns>
    /// The id, fingerprint and cipher of the key. A node cannot have two keys with the same id, and there are only 255 ids. Generate another key when
    /// yours has the id of a present one.
    /// </returns>
    /// <exception cref="GossipKeyException">The key is malformed, or this platform does not have its cipher.</exception>
    public static GossipKeyInfo Describe(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        var parsed = RingKey.Parse(key);
        return GossipKeyInfo.Of(parsed.Fingerprint, parsed.Cipher, isPrimary: false);
    }

    /// <summary>
    /// Adds a key on this node, which can then open packets that are sealed with it. The node seals with the key only after <see cref="Use"/>. Adding
    /// a present key changes nothing.
    /// </summary>
    /// <param name="key">The key, in the format of <see cref="GossipOptions.EncryptionKeys"/>.</param>
    /// <returns>The id of the key.</returns>
    /// <exception cref="GossipKeyException">
    /// The key is malformed, another key of this node has the same id, the node has 16 keys already, or it was started without keys.
    /// </exception>
    public string Add(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        var added = RingKey.Parse(key);
        Change(ring => ring.With(added));
        return added.ToString();
    }

    /// <summary>Makes a key the primary key of this node: the node then seals all its packets with it.</summary>
    /// <param name="keyOrId">The key or its id.</param>
    /// <exception cref="GossipKeyException">
    /// The node does not have the key, was started without keys, or <paramref name="keyOrId"/> is malformed. Add the key on every node first.
    /// </exception>
    public void Use(string keyOrId) =>
        Change(ring => ring.WithPrimary(Find(ring, keyOrId) ?? throw new GossipKeyException("This node does not have the key. Add it first, on every node.")));

    /// <summary>Removes a key from this node, which then drops packets that are sealed with it.</summary>
    /// <param name="keyOrId">The key or its id.</param>
    /// <returns>Whether the node had the key.</returns>
    /// <exception cref="GossipKeyException">
    /// The key is the primary key, the node was started without keys, or <paramref name="keyOrId"/> is malformed. Make another key the primary one
    /// first.
    /// </exception>
    public bool Remove(string keyOrId)
    {
        var removed = false;
        Change(ring =>
        {
            var key = Find(ring, keyOrId);
            removed = key is not null;
            return key is null ? ring
                : key != ring.Primary ? ring.Without(key)
                : throw new GossipKeyException($"The key {key} seals what this node sends. Make another key the primary one first.");
        });
        return removed;
    }

    /// <summary>Lists the ids of the keys, without any secret.</summary>
    /// <returns>For example <c>keys 5c*, 9e</c>. The star marks the primary key.</returns>
    public override string ToString() =>
        _ring.Primary is null ? "no keys" : "keys " + string.Join(", ", Ids.Select((id, index) => index == 0 ? id + "*" : id));

    private static RingKey? Find(KeyRing ring, string keyOrId)
    {
        ArgumentNullException.ThrowIfNull(keyOrId);
        if (keyOrId.Length == IdLength && byte.TryParse(keyOrId, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var id))
        {
            return ring.Find(id);
        }

        var key = RingKey.Parse(keyOrId);
        return ring.Find(key.Id) is { } known && known.Fingerprint == key.Fingerprint ? known : null;
    }

    private void Change(Func<KeyRing, KeyRing> change)
    {
        lock (_gate)
        {
            ThrowIfOff();
            _ring = change(_ring);
        }
    }

    private void ThrowIfOff()
    {
        if (_ring.Primary is null)
        {
            throw new GossipKeyException("This node was started without keys, and sends its packets as plaintext. Set GossipOptions.EncryptionKeys on all nodes, and restart them.");
        }
    }
}

/// <summary>
/// The exception for a key that cannot be used, and for a change of keys that is not possible. Its message names the remedy, and never contains a
/// key.
/// </summary>
public class GossipKeyException : GossipException
{
    internal GossipKeyException(string message)
        : base(message)
    {
    }
}

/// <summary>The exception for a change of keys that would cut members off. Nothing was changed. The message names the members.</summary>
public sealed class GossipKeyChangeException : GossipKeyException
{
    internal GossipKeyChangeException(string message, IReadOnlyList<MemberKeys> members)
        : base(message) => Members = members;

    /// <summary>Gets the members that prevented the change, with the keys that they have.</summary>
    public IReadOnlyList<MemberKeys> Members { get; }
}
