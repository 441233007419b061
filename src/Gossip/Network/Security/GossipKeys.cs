using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using Gossip.Security;

namespace Gossip;

/// <summary>
/// The keys that encrypt and authenticate all packets of a node. They can be changed while the node runs. The node encrypts with its primary key, and can
/// decrypt with any of its keys. Thread-safe.
/// </summary>
/// <remarks>
/// <para>To change the key of a running cluster, follow these steps on any one node. Each step also reaches the connected clients:</para>
/// <list type="number">
/// <item><description>
/// Add the new key to all members with <see cref="AddEverywhereAsync"/>. In <see cref="GossipOptions.EncryptionKeys"/>, put it after the old key, so that
/// restarted nodes have it too.
/// </description></item>
/// <item><description>
/// Make all members encrypt with the new key with <see cref="UseEverywhereAsync"/>. In the options, put it before the old key.
/// </description></item>
/// <item><description>
/// Wait until all packets that were encrypted with the old key have arrived: a few seconds, or your longest request timeout.
/// </description></item>
/// <item><description>Remove the old key from all members with <see cref="RemoveEverywhereAsync"/>, and from the options.</description></item>
/// </list>
/// <para>
/// <see cref="Add"/>, <see cref="Use"/> and <see cref="Remove"/> change the keys of this node only. Use them if a key has leaked, because the
/// cluster-wide methods would send the new key encrypted with the leaked one.
/// </para>
/// <para>A node drops all packets that are encrypted with a key that it does not have. To sender and receiver, this looks like a network partition.</para>
/// </remarks>
[DebuggerDisplay("{ToString(),nq}")]
public sealed partial class GossipKeys
{
    private const int IdLength = 2;

    private readonly Lock _gate = new();
    private readonly IKeyCluster? _cluster;
    private volatile KeyRing _ring;

    internal GossipKeys(KeyRing ring, IKeyCluster? cluster = null) => (_ring, _cluster) = (ring, cluster);

    /// <summary>
    /// Gets the ids of all keys, with the primary key first. An id is two hexadecimal digits from a hash of the key, and is not secret. The list is empty if
    /// packets are sent as plaintext.
    /// </summary>
    public IReadOnlyList<string> Ids => [.. _ring.Keys.ToArray().Select(key => key.ToString())];

    /// <summary>Gets the id of the key that encrypts this node's packets, or null if packets are sent as plaintext.</summary>
    public string? Primary => _ring.Primary?.ToString();

    internal KeyRing Ring => _ring;

    /// <summary>Generates a random key for AES-256-GCM.</summary>
    /// <returns>32 random bytes in base64. Protect the key like a password: anyone who has it can read and forge all messages of the cluster.</returns>
    /// <exception cref="GossipKeyException">This platform does not support AES-GCM.</exception>
    public static string Generate() => Generate(GossipCipher.Aes256Gcm);

    /// <summary>Generates a random key for a cipher.</summary>
    /// <param name="cipher">The cipher.</param>
    /// <returns>
    /// 32 random bytes in base64. For ciphers other than AES-256-GCM, the name of the cipher and a colon come first. Protect the key like a password: anyone
    /// who has it can read and forge all messages of the cluster.
    /// </returns>
    /// <exception cref="GossipKeyException">This platform does not support the cipher.</exception>
    public static string Generate(GossipCipher cipher)
    {
        if (SealCipher.FindProblem(cipher) is { } problem)
        {
            throw new GossipKeyException(problem);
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
    /// The id, fingerprint and cipher of the key. A node cannot have two keys with the same id, and there are only 255 ids. If a new key has the same id as
    /// an existing one, generate another key.
    /// </returns>
    /// <exception cref="GossipKeyException">The key is malformed, or this platform does not support its cipher.</exception>
    /// <exception cref="ArgumentNullException"><paramref name="key"/> is null.</exception>
    public static GossipKeyInfo Describe(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        var parsed = RingKey.Parse(key);
        return GossipKeyInfo.Of(parsed.Fingerprint, parsed.Cipher, isPrimary: false);
    }

    /// <summary>
    /// Adds a key on this node, which can then decrypt packets that use the key. The node does not encrypt with the key until you call <see cref="Use"/>.
    /// Adding a key that the node already has does nothing.
    /// </summary>
    /// <param name="key">The key, in the format of <see cref="GossipOptions.EncryptionKeys"/>.</param>
    /// <returns>The id of the key.</returns>
    /// <exception cref="GossipKeyException">
    /// The key is malformed, or has the same id as another key of this node. Also thrown if the node already has 16 keys, or was started without keys.
    /// </exception>
    /// <exception cref="ArgumentNullException"><paramref name="key"/> is null.</exception>
    public string Add(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        var added = RingKey.Parse(key);
        UpdateRing(ring => ring.With(added));
        return added.ToString();
    }

    /// <summary>Makes a key the primary key of this node: the node then encrypts all its packets with it.</summary>
    /// <param name="keyOrId">The key or its id.</param>
    /// <exception cref="GossipKeyException">
    /// The node does not have the key, the node was started without keys, or <paramref name="keyOrId"/> is malformed. Add a key on every node before you use
    /// it.
    /// </exception>
    /// <exception cref="ArgumentNullException"><paramref name="keyOrId"/> is null.</exception>
    public void Use(string keyOrId) =>
        UpdateRing(ring =>
            ring.WithPrimary(Find(ring, keyOrId) ?? throw new GossipKeyException("This node does not have the key. Add it first, on every node.")));

    /// <summary>Removes a key from this node, which then drops packets that are encrypted with the key.</summary>
    /// <param name="keyOrId">The key or its id.</param>
    /// <returns>Whether the node had the key.</returns>
    /// <exception cref="GossipKeyException">
    /// The key is the primary key, the node was started without keys, or <paramref name="keyOrId"/> is malformed. To remove the primary key, first call
    /// <see cref="Use"/> with another key.
    /// </exception>
    /// <exception cref="ArgumentNullException"><paramref name="keyOrId"/> is null.</exception>
    public bool Remove(string keyOrId)
    {
        var removed = false;
        UpdateRing(ring =>
        {
            var key = Find(ring, keyOrId);
            removed = key is not null;
            if (key is null)
            {
                return ring;
            }

            return key != ring.Primary
                ? ring.Without(key)
                : throw new GossipKeyException($"Key {key} is this node's primary key. Make another key the primary one first.");
        });
        return removed;
    }

    /// <summary>Lists the ids of the keys, without any secret.</summary>
    /// <returns>For example <c>keys 5c*, 9e</c>. The star marks the primary key.</returns>
    public override string ToString()
    {
        if (_ring.Primary is null)
        {
            return "no keys";
        }

        return "keys " + string.Join(", ", Ids.Select((id, index) => index == 0 ? id + "*" : id));
    }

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

    private void UpdateRing(Func<KeyRing, KeyRing> change)
    {
        lock (_gate)
        {
            ThrowIfNoKeys();
            _ring = change(_ring);
        }
    }

    private void ThrowIfNoKeys()
    {
        if (_ring.Primary is null)
        {
            throw new GossipKeyException(
                "This node was started without keys, and sends its packets as plaintext. Set GossipOptions.EncryptionKeys on all nodes, and restart them.");
        }
    }
}

/// <summary>
/// The exception that is thrown when a key cannot be used, or a key change is not possible. The message names the remedy, and never contains a key.
/// </summary>
public class GossipKeyException : GossipException
{
    /// <summary>Creates the exception.</summary>
    public GossipKeyException(string message)
        : base(message)
    {
    }
}

/// <summary>
/// The exception that is thrown when a key change would isolate members from the cluster. Nothing was changed. The message names those members.
/// </summary>
public sealed class GossipKeyChangeException : GossipKeyException
{
    private readonly IReadOnlyList<MemberKeys>? _members; // the text lacks the types of the errors

    /// <summary>Creates the exception.</summary>
    public GossipKeyChangeException(string message, IReadOnlyList<MemberKeys> members)
        : base(message) => Members = members;

    /// <summary>Gets the members and clients that prevented the change, with the keys that they have.</summary>
    /// <remarks>A grain's caller gets each <see cref="MemberKeys.Error"/> as a <see cref="GossipException"/> with the same message.</remarks>
    public IReadOnlyList<MemberKeys> Members
    {
        get => _members ?? MemberKeysText.Read(Get(""));
        private init
        {
            _members = value;
            Set(MemberKeysText.Write(value));
        }
    }
}
