using System.Globalization;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

public sealed class ReminderRowTests
{
    private const long Ring = 1L << 32;

    [Fact]
    public void Prefixes_cover_a_range_once_and_little_else()
    {
        var random = new Random(1);
        uint[] edges = [0, 1, 15, 16, 0x0FFFFFFF, 0x10000000, 0x7FFFFFFF, 0x80000000, 0xFFFFFFF0, uint.MaxValue - 1, uint.MaxValue];
        var ranges = edges.SelectMany(begin => edges.Select(end => (begin, end))).Concat(Enumerable.Range(0, 5_000).Select(_ =>
        {
            var begin = (uint)random.NextInt64(Ring);
            return (begin, end: unchecked(begin + (uint)(random.NextInt64(Ring) >> random.Next(32))));
        }));

        foreach (var (begin, end) in ranges)
        {
            var blocks = ReminderRow.PrefixesOf(begin, end).Select(BlockOf).Order().ToList();
            (long First, long Stop)[] wanted = begin < end ? [(begin + 1L, end + 1L)] : [(begin + 1L, Ring), (0, end + 1L)];
            var length = wanted.Sum(static part => part.Stop - part.First);

            Assert.DoesNotContain(blocks.Zip(blocks.Skip(1)), static pair => pair.First.Stop > pair.Second.First);
            Assert.Equal(length, wanted.Sum(part => blocks.Sum(block => Math.Max(0, Math.Min(part.Stop, block.Stop) - Math.Max(part.First, block.First)))));
            Assert.InRange(blocks.Sum(static block => block.Stop - block.First), length, length + (length / 4));
            Assert.InRange(blocks.Count, 1, 49);
        }
    }

    private static (long First, long Stop) BlockOf(string prefix)
    {
        var digits = prefix[ReminderRow.KeyPrefix.Length..];
        return (Parse(digits.PadRight(8, '0')), Parse(digits.PadRight(8, 'F')) + 1);

        static long Parse(string hex) => long.Parse(hex, NumberStyles.HexNumber, CultureInfo.InvariantCulture);
    }
}
