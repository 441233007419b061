using System.Buffers;

namespace Gossip.Primitives;

/// <summary>Borrows an array of at least <paramref name="size"/> bytes from the shared pool, for the scope of a <c>using</c>.</summary>
internal readonly struct RentedBuffer(int size) : IDisposable
{
    public byte[] Bytes { get; } = ArrayPool<byte>.Shared.Rent(size);

    public void Dispose() => ArrayPool<byte>.Shared.Return(Bytes);
}
