using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Wire;

public sealed class WireEncodingTests
{
    [Fact]
    public void Measured_size_is_exact_wherever_the_first_buffer_ends()
    {
        var roomy = new byte[1 << 20];
        for (var seed = 0; seed < 2000; seed++)
        {
            var whole = new WireWriter(roomy);
            Write(ref whole, seed);

            Assert.Equal(whole.Position, WireEncoding.SizeOf(seed, Write));
            Assert.Equal(whole.Written, WireEncoding.Encode(seed, Write));
        }
    }

    private static void Write(ref WireWriter writer, int seed) => Write(ref writer, new Random(seed), depth: 3);

    private static void Write(ref WireWriter writer, Random random, int depth)
    {
        for (var fields = random.Next(5); fields > 0; fields--)
        {
            writer.Number(random.Next(1, 300), (ulong)random.NextInt64() >> random.Next(64));
            writer.Bytes(1, new byte[random.Next(1 << random.Next(12))]);
            writer.Text(2, new string('é', random.Next(90)));
            if (depth > 0)
            {
                var mark = writer.Begin(3);
                Write(ref writer, random, depth - 1);
                writer.End(mark);
            }
        }
    }
}
