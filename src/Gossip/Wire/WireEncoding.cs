namespace Gossip.Wire;

internal delegate void WireBody<in T>(ref WireWriter writer, T item);

/// <summary>Encodes an item of unknown size. It starts with a small buffer and doubles it until the item fits.</summary>
internal static class WireEncoding
{
    private const int InitialSize = 256;
    private const int GrowthFactor = 2;

    public static byte[] Encode<T>(T item, WireBody<T> write, int sizeHint = InitialSize)
    {
        for (var size = sizeHint; ; size = checked(size * GrowthFactor))
        {
            var buffer = new byte[size];
            var writer = new WireWriter(buffer);
            write(ref writer, item);
            if (!writer.Overflowed)
            {
                return writer.Position == size ? buffer : buffer[..writer.Position];
            }
        }
    }
}
