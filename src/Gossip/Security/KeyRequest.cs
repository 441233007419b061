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
    private const int ActionField = 1;
    private const int FingerprintField = 2;
    private const int CipherField = 3;
    private const int KeyField = 4;

    public byte[] Encode() => WireEncoding.Encode(this, static (ref WireWriter writer, KeyRequest request) =>
    {
        writer.Number(ActionField, (int)request.Action);
        if (request.Action != KeyAction.List)
        {
            writer.Bytes(FingerprintField, request.Fingerprint.ToArray());
        }

        if (request.Key is { } key)
        {
            writer.Number(CipherField, (int)key.Cipher);
            writer.Bytes(KeyField, key.Bytes);
        }
    });

    /// <summary>Reads a request from untrusted bytes. Returns false if they are malformed, or contain an action that this version does not know.</summary>
    /// <param name="source">The bytes.</param>
    /// <param name="request">The request that was read.</param>
    /// <param name="problem">The reason why this node cannot execute the request, to be sent in the reply. Null if there is no such reason.</param>
    public static bool TryRead(ReadOnlySpan<byte> source, out KeyRequest request, out string? problem)
    {
        int action = 0, cipher = 0;
        ReadOnlySpan<byte> bytes = default, fingerprint = default;
        var reader = new WireReader(source);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case ActionField:
                    reader.Read(ref action);
                    break;
                case FingerprintField:
                    reader.Read(ref fingerprint);
                    break;
                case CipherField:
                    reader.Read(ref cipher);
                    break;
                case KeyField:
                    reader.Read(ref bytes);
                    break;
            }
        }

        (request, problem) = (default, null);
        if (reader.Malformed || (KeyAction)action is < KeyAction.List or > KeyAction.Remove
            || fingerprint.Length != ((KeyAction)action == KeyAction.List ? 0 : RingKey.FingerprintSize)
            || ((KeyAction)action == KeyAction.Install) != RingKey.IsValidSize(bytes.Length))
        {
            return false;
        }

        request = new KeyRequest((KeyAction)action, fingerprint.IsEmpty ? default : Bits128.Read(fingerprint));
        if (request.Action == KeyAction.Install)
        {
            problem = SealCipher.FindProblem((GossipCipher)cipher);
            request = problem is null ? request with { Key = new RingKey(bytes, (GossipCipher)cipher) } : request;
        }

        return request.Key is null || request.Key.Fingerprint == request.Fingerprint;
    }
}
