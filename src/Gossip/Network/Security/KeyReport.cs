using System.Collections.Immutable;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Security;

/// <summary>
/// The reply to a <see cref="KeyRequest"/>. It lists the keys that the member has afterwards, and gives the reason if the member refused the request.
/// </summary>
internal sealed record KeyReport(IReadOnlyList<GossipKeyInfo> Keys, bool AllowsChanges, string? Refusal)
{
    public static byte[] Encode(KeyRing ring, bool allowsChanges, string? refusal) =>
        WireEncoding.Encode(new EncodedKeyReport(refusal, allowsChanges, [.. ring.Keys.ToArray().Select(EncodedKey.Of)]), EncodedKeyReport.Write);

    /// <summary>Reads a report from untrusted bytes. Returns null when they are malformed.</summary>
    public static KeyReport? Read(ReadOnlySpan<byte> source) => EncodedKeyReport.TryRead(source, out var report)
        ? new KeyReport(
            [.. report.Keys.Select(static (key, index) => GossipKeyInfo.Of(Bits128.Read(key.Fingerprint.Span), key.Cipher, isPrimary: index == 0))],
            report.AllowsChanges,
            string.IsNullOrEmpty(report.Refusal) ? null : UntrustedText.Clean(report.Refusal))
        : null;

    public static IReadOnlyList<GossipKeyInfo> Describe(KeyRing ring) =>
        [.. ring.Keys.ToArray().Select((key, index) => GossipKeyInfo.Of(key.Fingerprint, key.Cipher, isPrimary: index == 0))];
}

/// <summary>The wire format of a <see cref="KeyReport"/>. The primary key is the first one.</summary>
[WireMessage(IsDescribed = true)]
internal sealed partial record EncodedKeyReport(
    [Field(1, MaxBytes = EncodedKeyReport.MaxRefusalBytes, AllowsInvalidText = true)] string? Refusal,
    [Field(2)] bool AllowsChanges,
    [Field(3, MaxCount = KeyRing.MaxKeys)] ImmutableArray<EncodedKey> Keys)
{
    public const int MaxRefusalBytes = 1024;
}

/// <summary>What a report tells of one key.</summary>
[WireMessage(IsDescribed = true)]
internal sealed partial record EncodedKey([Field(1)] ReadOnlyMemory<byte> Fingerprint, [Field(2)] GossipCipher Cipher)
{
    public static EncodedKey Of(RingKey key) => new(key.Fingerprint.ToArray(), key.Cipher);

    private bool IsWellFormed() => Fingerprint.Length == RingKey.FingerprintSize;
}
