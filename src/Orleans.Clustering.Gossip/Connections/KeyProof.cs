using System.Security.Cryptography;
using System.Text;
using Gossip.Security;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// The messages by which both sides of a connection prove a key, and agree on a level. The dialer proves first, so an unauthenticated peer gets nothing that
/// depends on a key. A later version can append fields to each message. docs/internals/wire.md has the format.
/// </summary>
internal sealed class KeyProof(GrainConnections ownLevel, string clusterId)
{
    public const int NonceSize = 32;

    private const int MacSize = HMACSHA256.HashSizeInBytes;

    /// <summary>A statement is the level of its sender, and a nonce.</summary>
    private const int StatementSize = 1 + NonceSize;

    private readonly byte[] _dialerLabel = Encoding.UTF8.GetBytes($"gossip grain dialer {clusterId}");
    private readonly byte[] _listenerLabel = Encoding.UTF8.GetBytes($"gossip grain listener {clusterId}");

    private static ReadOnlySpan<byte> Mark => "gossip/1"u8;

    /// <summary>Appends the mark to Orleans' first message. Orleans ignores what follows its own fields, so a listener without a guard just answers.</summary>
    public static byte[] Offer(ReadOnlySpan<byte> preamble) => [.. preamble, .. Mark];

    public static bool IsOffer(ReadOnlySpan<byte> message) => message.EndsWith(Mark);

    public static bool IsChallenge(ReadOnlySpan<byte> message) => message.StartsWith(Mark);

    public byte[] Challenge(ReadOnlySpan<byte> nonce) => [.. Mark, (byte)ownLevel, .. nonce];

    public byte[] Respond(byte[] challenge, RingKey key, ReadOnlySpan<byte> nonce)
    {
        byte[] statement = [(byte)ownLevel, .. nonce];
        return [.. Mac(key, _dialerLabel, challenge, statement), .. statement];
    }

    /// <summary>Checks a dialer's response. Returns null unless it proves one of the keys.</summary>
    public ProvenKey? CheckResponse(byte[] challenge, byte[] response, KeyRing keys)
    {
        if (response.Length < MacSize)
        {
            return null;
        }

        var statement = response.AsSpan(MacSize);
        foreach (var key in keys.Keys)
        {
            if (CryptographicOperations.FixedTimeEquals(response.AsSpan(0, MacSize), Mac(key, _dialerLabel, challenge, statement)))
            {
                return Agree(statement, key);
            }
        }

        return null;
    }

    /// <summary>Proves the key that the dialer has used. During a rotation, the dialer may lack the listener's first key.</summary>
    public byte[] Confirm(byte[] challenge, byte[] response, RingKey key) => Mac(key, _listenerLabel, challenge, response);

    /// <summary>Checks a listener's confirmation. Returns null unless it proves the key.</summary>
    public ProvenKey? CheckConfirmation(byte[] challenge, byte[] response, byte[] confirmation, RingKey key)
    {
        var isProven = confirmation.Length >= MacSize
            && CryptographicOperations.FixedTimeEquals(confirmation.AsSpan(0, MacSize), Confirm(challenge, response, key));
        return isProven ? Agree(challenge.AsSpan(Mark.Length), key) : null;
    }

    private static byte[] Mac(RingKey key, byte[] label, byte[] challenge, ReadOnlySpan<byte> message)
    {
        Span<byte> derived = stackalloc byte[MacSize];
        HKDF.DeriveKey(HashAlgorithmName.SHA256, key.Bytes, derived, salt: challenge, info: label);
        return HMACSHA256.HashData(derived, message);
    }

    private ProvenKey? Agree(ReadOnlySpan<byte> statement, RingKey key)
    {
        if (statement.Length < StatementSize || statement[0] == (byte)GrainConnections.Open)
        {
            return null;
        }

        var otherLevel = (GrainConnections)statement[0];
        return new ProvenKey(key, otherLevel < ownLevel ? otherLevel : ownLevel);
    }
}

/// <summary>The key that the other side of a connection has proved, and the lower of the two levels.</summary>
internal sealed record ProvenKey(RingKey Key, GrainConnections Level);
