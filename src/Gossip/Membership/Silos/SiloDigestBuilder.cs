using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Gossip.Silos;

/// <summary>Computes <see cref="NodeActivity.SiloDigest"/>. Nodes of different versions compare the results, so the text must not change. Pure.</summary>
internal static class SiloDigestBuilder
{
    /// <summary>Gets a hash of the silos and their tags, or 0 unless Orleans lists exactly gossip's silos as active, and all of those are ready.</summary>
    public static ulong Digest(ClusterView view, IReadOnlyDictionary<string, MessageHostState> membership)
    {
        var silos = view.Present.Where(static member => SiloMetadata.AddressOf(member) is not null).ToList();
        var active = membership.Where(static row => row.Value == MessageHostState.Active).Select(static row => row.Key).ToHashSet(StringComparer.Ordinal);
        var areReady = silos.TrueForAll(static silo => silo.State == MemberState.Alive && !SiloMetadata.IsPaused(silo));
        if (silos.Count == 0 || !areReady || !active.SetEquals(silos.Select(static silo => SiloMetadata.AddressOf(silo)!)))
        {
            return 0;
        }

        var lines = silos.Select(static silo => $"{SiloMetadata.AddressOf(silo)} {string.Join(',', silo.Tags)}").Order(StringComparer.Ordinal);
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\n', lines)));
        return BinaryPrimitives.ReadUInt64BigEndian(hash) >> 1; // leaves the wire format a value for "not reported"
    }
}
