using System.Buffers;
using System.Runtime.CompilerServices;

namespace Gossip.Wire;

internal delegate void WireBody<in T>(ref WireWriter writer, T item);

/// <summary>Encodes an item of unknown size. It starts with a small buffer and doubles it until the item fits.</summary>
internal static class WireEncoding
{
    public const int GuidSize = 16;

    /// <summary>The size of the first buffer, unless the item is known to be larger. It is on the stack, so a small item costs one allocation.</summary>
    private const int InitialSize = 1024;

    /// <summary>The size of the second buffer, which is pooled. A usual batch of writes fits in it.</summary>
    private const int MaxPooledSize = 64 * 1024;

    private const int GrowthFactor = 2;

    /// <remarks>The first buffers are not cleared, so <paramref name="write"/> must leave no gap (<see cref="WireWriter.Skip"/>).</remarks>
    [SkipLocalsInit]
    public static byte[] Encode<T>(T item, WireBody<T> write, int sizeHint = InitialSize)
    {
        if (sizeHint <= InitialSize)
        {
            var writer = new WireWriter(stackalloc byte[InitialSize]);
            write(ref writer, item);
            if (!writer.Overflowed)
            {
                return writer.Written.ToArray();
            }

            sizeHint = InitialSize * GrowthFactor;
        }

        for (var size = sizeHint; ; size = checked(size * GrowthFactor))
        {
            var rented = size <= MaxPooledSize ? ArrayPool<byte>.Shared.Rent(MaxPooledSize) : null;
            var buffer = rented ?? new byte[size];
            var writer = new WireWriter(buffer);
            write(ref writer, item);
            byte[]? encoded = null;
            if (!writer.Overflowed)
            {
                var canReturnBuffer = rented is null && writer.Position == size;
                encoded = canReturnBuffer ? buffer : buffer[..writer.Position];
            }

            if (rented is not null)
            {
                ArrayPool<byte>.Shared.Return(rented);
                size = MaxPooledSize;
            }

            if (encoded is not null)
            {
                return encoded;
            }
        }
    }
}
