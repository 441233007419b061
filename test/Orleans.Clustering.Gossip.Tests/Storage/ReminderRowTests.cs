using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

public sealed class ReminderRowTests
{
    internal static bool IsBetween(uint hash, uint begin, uint end) => begin < end ? hash > begin && hash <= end : hash > begin || hash <= end;

    [Fact]
    public void Ranges_of_keys_have_each_hash_of_a_range_once_and_no_other()
    {
        uint[] edges = [0, 1, 9, 10, 15, 16, 0x0FFFFFFF, 0x10000000, 0x7FFFFFFF, 0x80000000, 0xFFFFFFF0, uint.MaxValue - 1, uint.MaxValue];
        foreach (var (begin, end, hash) in from begin in edges from end in edges from hash in edges select (begin, end, hash))
        {
            var key = $"{ReminderRow.KeyPrefix}{hash:X8}/name/grain";

            var times = ReminderRow.KeysOf(begin, end).Count(
                range => string.CompareOrdinal(key, range.From) >= 0 && (range.Until == "" || string.CompareOrdinal(key, range.Until) < 0));

            Assert.Equal(IsBetween(hash, begin, end) ? 1 : 0, times);
        }
    }
}
