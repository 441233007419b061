using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Security;

/// <summary>
/// The reply to a <see cref="KeyRequest"/>. It lists the keys that the member has afterwards, and gives the reason if the member refused the request.
/// </summary>
internal sealed record KeyReport(IReadOnlyList<GossipKeyInfo> Keys, bool AllowsChanges, string? Refusal)
{
    private const int RefusalField = 1;
    private const int AllowsChangesField = 2;
    private const int EntryField = 3;
    private const int FingerprintField = 1;
    private const int CipherField = 2;
    private const int MaxRefusalBytes = 1024;

    public static byte[] Encode(KeyRing ring, bool allowsChanges, string? refusal) =>
        WireEncoding.Encode((ring, allowsChanges, refusal), static (ref WireWriter writer, (KeyRing Ring, bool Allows, string? Refusal) report) =>
        {
            if (report.Refusal is not null)
            {
                writer.Text(RefusalField, report.Refusal);
            }

            writer.Flag(AllowsChangesField, report.Allows);
            foreach (var key in report.Ring.Keys)
            {
                var mark = writer.Begin(EntryField);
                KeyRequest.WriteFingerprint(ref writer, FingerprintField, key.Fingerprint);
                writer.Number(CipherField, (int)key.Cipher);
                writer.End(mark);
            }
        });

    /// <summary>Reads a report from untrusted bytes. Returns null when they are malformed.</summary>
    public static KeyReport? Read(ReadOnlySpan<byte> source)
    {
        var allowsChanges = false;
        string refusal = "";
        List<GossipKeyInfo> keys = [];
        var reader = new WireReader(source);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case RefusalField:
                    reader.Read(ref refusal, MaxRefusalBytes);
                    break;
                case AllowsChangesField:
                    reader.Read(ref allowsChanges);
                    break;
                case EntryField:
                    if (keys.Count == KeyRing.MaxKeys || ReadEntry(reader.Bytes, isPrimary: keys.Count == 0) is not { } key)
                    {
                        return null;
                    }

                    keys.Add(key);
                    break;
            }
        }

        return reader.Malformed ? null : new KeyReport(keys, allowsChanges, refusal.Length == 0 ? null : UntrustedText.Clean(refusal));
    }

    public static IReadOnlyList<GossipKeyInfo> Describe(KeyRing ring) =>
        [.. ring.Keys.ToArray().Select((key, index) => GossipKeyInfo.Of(key.Fingerprint, key.Cipher, isPrimary: index == 0))];

    private static GossipKeyInfo? ReadEntry(ReadOnlySpan<byte> source, bool isPrimary)
    {
        ReadOnlySpan<byte> fingerprint = default;
        var cipher = 0;
        var reader = new WireReader(source);
        while (reader.Next())
        {
            switch (reader.Field)
            {
                case FingerprintField:
                    reader.Read(ref fingerprint);
                    break;
                case CipherField:
                    reader.Read(ref cipher);
                    break;
            }
        }

        return reader.Malformed || fingerprint.Length != RingKey.FingerprintSize
            ? null
            : GossipKeyInfo.Of(Bits128.Read(fingerprint), (GossipCipher)cipher, isPrimary);
    }
}
