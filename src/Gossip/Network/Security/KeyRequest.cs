using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Security;

internal enum KeyAction
{
    List = 1,
    Install = 2,
    Use = 3,
    Remove = 4,
}

/// <summary>A request to another member to list or change its keys. It can contain a key, so it is sent only in encrypted packets.</summary>
/// <param name="Action">The requested change.</param>
/// <param name="Fingerprint">The fingerprint of the key to add, use or remove. Zero in a request to list the keys.</param>
/// <param name="Key">The key to install; null for all other actions.</param>
internal readonly record struct KeyRequest(KeyAction Action, Bits128 Fingerprint, RingKey? Key = null)
{
    public byte[] Encode() => WireEncoding.Encode(this, static (ref WireWriter writer, KeyRequest request) => KeyRequestFields.Write(ref writer, new()
    {
        Action = request.Action,
        Fingerprint = request.Fingerprint.ToArray(),
        Cipher = request.Key?.Cipher ?? default,
        Key = request.Key is { } key ? key.Bytes : default,
    }));

    /// <summary>Reads a request from untrusted bytes. Returns false if they are malformed, or contain an action that this version does not know.</summary>
    /// <param name="source">The bytes.</param>
    /// <param name="request">The request that was read.</param>
    /// <param name="problem">The reason why this node cannot execute the request, to be sent in the reply. Null if there is no such reason.</param>
    public static bool TryRead(ReadOnlySpan<byte> source, out KeyRequest request, out string? problem)
    {
        request = default;
        problem = null;
        if (!KeyRequestFields.TryRead(source, out var read) || read.Action is < KeyAction.List or > KeyAction.Remove
            || read.Fingerprint.Length != (read.Action == KeyAction.List ? 0 : RingKey.FingerprintSize)
            || (read.Action == KeyAction.Install) != RingKey.IsValidSize(read.Key.Length))
        {
            return false;
        }

        request = new KeyRequest(read.Action, read.Fingerprint.IsEmpty ? default : Bits128.Read(read.Fingerprint));
        if (request.Action == KeyAction.Install)
        {
            problem = SealCipher.FindProblem(read.Cipher);
            request = problem is null ? request with { Key = new RingKey(read.Key, read.Cipher) } : request;
        }

        return request.Key is null || request.Key.Fingerprint == request.Fingerprint;
    }
}

/// <summary>A <see cref="KeyRequest"/> on the wire.</summary>
[WireMessage(IsDescribed = true)]
internal readonly ref partial struct KeyRequestFields
{
    [Field(1)]
    public KeyAction Action { get; init; }

    [Field(2, When = nameof(HasFingerprint))]
    public ReadOnlySpan<byte> Fingerprint { get; init; }

    [Field(3)]
    public GossipCipher Cipher { get; init; }

    [Field(4, When = nameof(HasKey))]
    public ReadOnlySpan<byte> Key { get; init; }

    private bool HasFingerprint => Action != KeyAction.List;

    private bool HasKey => !Key.IsEmpty;
}
