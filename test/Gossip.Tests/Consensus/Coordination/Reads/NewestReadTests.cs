using Gossip.Coordination;
using Xunit;

namespace Gossip.Tests.Coordination;

public sealed class NewestReadTests
{
    private static readonly Guid[] Registers = [Guid.AllBitsSet, new("00000000-0000-0000-0000-000000000001")];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void State_is_never_older_than_an_answer_in_any_order(int seed)
    {
        var random = new Random(seed);
        var newest = new NewestRead();
        var highest = 0L;
        var hits = 0;
        for (var step = 1; step < 2000; step++)
        {
            var answer = new StoreQueryResult(step + random.Next(4), default, Registers[random.Next(10) / 9]);
            var state = random.Next(4) == 0 ? null : CoordinationState.Empty with { Version = answer.Version };
            highest = Math.Max(highest, answer.Version);

            newest.Record(answer, state);

            Assert.Null(newest.Find(highest + 1));
            if (newest.Find(1) is var (found, register))
            {
                Assert.Equal((highest, answer.Register), (found.Version, register));
                hits++;
            }

            GC.KeepAlive(state);
        }

        Assert.InRange(hits, 500, 2000);
    }
}
