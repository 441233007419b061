using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

public sealed class MoveLimiterTests
{
    [Theory]
    [InlineData(0, 64)]
    [InlineData(100_000, 64)]
    [InlineData(1 << 20, 16)]
    [InlineData(8_000_000, 2)]
    [InlineData(MoveLimiter.MaxBytes, 1)]
    public async Task Migrations_under_way_are_bounded_by_number_and_bytes(long bytes, int expected)
    {
        var gate = new MoveLimiter();
        var places = MoveLimiter.ForMigration(bytes);

        var entries = Enumerable.Range(0, expected + 1).Select(_ => gate.EnterAsync(places, TestContext.Current.CancellationToken)).ToList();

        Assert.Equal(expected, entries.Count(static entry => entry.IsCompleted));
        gate.Leave(places);
        await entries[^1];
    }
}
