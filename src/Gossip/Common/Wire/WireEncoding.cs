using System.Buffers;
using System.Runtime.CompilerServices;

namespace Gossip.Wire;

/// <summary>Writes an item. It must write the same each time, and leave no gap (<see cref="WireWriter.Skip"/>), as buffers are not cleared.</summary>
internal delegate void WireBody<in T>(ref WireWriter writer, T item);

/// <summary>Encodes an item of unknown size with one allocation.</summary>
internal static class WireEncoding
{
    public const int GuidSize = 16;

    /// <summary>An item up to this size is written once, on the stack. For a larger one, that attempt measures it.</summary>
    private const int StackSize = 1024;

    [SkipLocalsInit]
    public static byte[] Encode<T>(T item, WireBody<T> write)
    {
        var first = new WireWriter(stackalloc byte[StackSize]);
        write(ref first, item);
        if (!first.Overflowed)
        {
            return first.Written.ToArray();
        }

        var encoded = GC.AllocateUninitializedArray<byte>(first.Needed);
        Write(encoded, item, write);
        return encoded;
    }

    /// <summary>Encodes an item into an array of the shared pool. Pass the result to <see cref="Return"/> after its last use.</summary>
    public static ArraySegment<byte> Rent<T>(T item, WireBody<T> write)
    {
        var usual = new ArraySegment<byte>(ArrayPool<byte>.Shared.Rent(StackSize));
        var first = new WireWriter(usual);
        write(ref first, item);
        if (!first.Overflowed)
        {
            return usual[..first.Position];
        }

        Return(usual);
        var encoded = new ArraySegment<byte>(ArrayPool<byte>.Shared.Rent(first.Needed), 0, first.Needed);
        Write(encoded, item, write);
        return encoded;
    }

    public static void Return(ArraySegment<byte> rented) => ArrayPool<byte>.Shared.Return(rented.Array!);

    /// <summary>Gets the size of an item, without copying its bytes.</summary>
    public static int SizeOf<T>(T item, WireBody<T> write)
    {
        var writer = new WireWriter([]);
        write(ref writer, item);
        return writer.Needed;
    }

    /// <summary>Writes an item into a buffer of its size.</summary>
    public static void Write<T>(Span<byte> destination, T item, WireBody<T> write)
    {
        var writer = new WireWriter(destination);
        write(ref writer, item);
        if (writer.Needed != destination.Length)
        {
            throw new InvalidOperationException($"A {typeof(T).Name} has changed its size while it was encoded.");
        }
    }
}
