using System.Runtime.InteropServices;

namespace Gossip.Caching;

/// <summary>What a node tells each other node of the cache whenever it changes.</summary>
/// <param name="Version">Rises with each change, so that a late status is ignored.</param>
/// <param name="Epoch">Rises when the node's members or its role change.</param>
/// <param name="Fingerprint">A hash of the node's members.</param>
/// <param name="Copies">The node's option, or 0 when it stops and wants no entries.</param>
/// <param name="HandedOver">The latest round for which the node has handed over its entries.</param>
/// <param name="Missed">The hashes of the keys that the node wrote while the receiver was not among its members. Null for too many.</param>
internal sealed record NodeStatus(long Version, long Epoch, ulong Fingerprint, int Copies, ulong HandedOver, ulong[]? Missed)
{
    public static NodeStatus Read(ref WireReader reader) => new(
        reader.Number(),
        reader.Number(),
        (ulong)reader.Number(),
        (int)reader.Number(0, GossipCacheOptions.MaxCopies),
        (ulong)reader.Number(),
        reader.Bytes() is { } missed ? MemoryMarshal.Cast<byte, ulong>(missed.Span).ToArray() : null);

    public ReadOnlyMemory<byte> ToRequest()
    {
        var writer = WireWriter.Request(Operation.Status, Round.None, size: 0)
            .Number(Version).Number(Epoch).Number((long)Fingerprint).Number(Copies).Number((long)HandedOver);
        return (Missed is null ? writer.Number(-1) : writer.Bytes(MemoryMarshal.AsBytes(Missed.AsSpan()))).Written;
    }
}
