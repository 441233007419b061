using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Wire;

/// <summary>Changes encoded values as if a later version had written them: with a field that this version does not know.</summary>
internal static class LaterVersion
{
    private const int Field = 1000;

    /// <summary>The field in bytes. Its value is zero, which <see cref="WireWriter"/> would leave out.</summary>
    private static readonly byte[] Encoded = [0xC0, 0x3E, 0x00];

    /// <summary>Adds the field to each part of a value. The path has the field numbers that lead to these parts, and is empty for the value itself.</summary>
    public static byte[] Extend(ReadOnlySpan<byte> value, ReadOnlySpan<int> path)
    {
        if (path.IsEmpty)
        {
            return [.. value, .. Encoded];
        }

        var writer = new WireWriter(new byte[(2 * value.Length) + 1024]);
        var reader = new WireReader(value);
        while (reader.Next())
        {
            if (reader.Field == path[0])
            {
                writer.Bytes(reader.Field, Extend(reader.Bytes, path[1..]));
            }
            else
            {
                writer.Raw(reader.Encoded);
            }
        }

        Assert.False(writer.Overflowed);
        return writer.Written.ToArray();
    }

    /// <summary>Counts the parts of a value that have the field.</summary>
    public static int Count(ReadOnlySpan<byte> value, ReadOnlySpan<int> path)
    {
        var count = 0;
        var reader = new WireReader(value);
        while (reader.Next())
        {
            count += path.IsEmpty ? (reader.Field == Field ? 1 : 0) : reader.Field == path[0] ? Count(reader.Bytes, path[1..]) : 0;
        }

        return count;
    }
}
