using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Tests.Wire;

/// <summary>Changes one field of a message, at any depth. The lengths around it stay right, so the change reaches the reader of that field.</summary>
internal static class FieldMutation
{
    private static readonly ulong[] Numbers =
        [
            0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 25, 26, 65_536, 65_537, int.MaxValue, 1UL << 31, (1UL << 61) - 1, 1UL << 61,
            (1UL << 62) - 1, 1UL << 62, long.MaxValue - 1, long.MaxValue, 1UL << 63, ulong.MaxValue,
        ];

    private static readonly int[] Lengths = [0, 1, 15, 16, 17, 256, 257, 512, 513, 1024, 1025, 65_536, 65_537];

    private static readonly int[] Counts = [2, 2, 2, 6, 7, 8, 63, 64, 65, 127, 128, 129];

    public static byte[] Apply(byte[] message, SeededRandom random)
    {
        List<(int Number, byte[] Encoded, byte[] Inner)> fields = [];
        var reader = new WireReader(message);
        while (reader.Next())
        {
            fields.Add((reader.Field, reader.Encoded.ToArray(), reader.Bytes.ToArray()));
        }

        if (reader.Malformed || fields.Count == 0)
        {
            return [.. message, .. Create(1 + random.Next(20), random)];
        }

        var at = random.Next(fields.Count);
        var (number, encoded, inner) = fields[at];
        var parts = fields.ConvertAll(static field => field.Encoded);
        parts[at] = random.Next(inner.Length > 0 ? 24 : 10) switch
        {
            0 => [],
            1 => encoded[..random.Next(encoded.Length)],
            2 or 3 => Create(number, random),
            4 => [.. Create(number, random), .. encoded],
            5 or 6 => [.. encoded, .. Create(1 + random.Next(20), random)],
            7 => [.. encoded, .. parts[random.Next(parts.Count)]],
            8 => Flip(encoded, random),
            9 =>
                [
                    .. Enumerable.Range(0, encoded.Length < 100 ? Pick(Counts, random) : 2)
                        .SelectMany(i => inner.Length > 3 ? Nest(number, Vary(inner, i)) : encoded),
                ],
            _ => Nest(number, Apply(inner, random)),
        };
        return [.. parts.SelectMany(static part => part)];
    }

    private static byte[] Create(int number, SeededRandom random)
    {
        if (random.Next(5) < 2)
        {
            return Nest(number, [.. Enumerable.Repeat(Pick<byte>([0, 8, (byte)'a', (byte)'a', 0xff], random), Pick(Lengths, random))]);
        }

        var writer = new WireWriter(new byte[16]);
        writer.Key(number, WireType.Varint);
        writer.Varint(Pick(Numbers, random));
        return writer.Written.ToArray();
    }

    /// <summary>Makes copies of a message differ, by a change in its first field. That field is mostly a key or an id.</summary>
    private static byte[] Vary(byte[] inner, int copy) =>
        [inner[0], inner[1], (byte)(inner[2] ^ (copy & 15)), (byte)(inner[3] ^ (copy >> 4)), .. inner.AsSpan(4)];

    private static byte[] Flip(byte[] bytes, SeededRandom random)
    {
        bytes[random.Next(bytes.Length)] ^= (byte)(1 << random.Next(8));
        return bytes;
    }

    private static byte[] Nest(int number, byte[] inner)
    {
        var writer = new WireWriter(new byte[inner.Length + 16]);
        writer.Bytes(number, inner);
        return writer.Written.ToArray();
    }

    private static T Pick<T>(T[] items, SeededRandom random) => items[random.Next(items.Length)];
}
