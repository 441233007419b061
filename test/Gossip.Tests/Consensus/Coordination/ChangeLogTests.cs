using System.Security.Cryptography;
using Gossip.Coordination;
using Gossip.Paxos;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>Released voters trim the log after each change, so the borders of a batch must leave no trace.</summary>
public sealed class ChangeLogTests
{
    private const int Keys = 40, MaxEdits = 4, Tiny = 20, Bulky = 24_000;

    [Theory]
    [InlineData(1, Tiny, false)]
    [InlineData(2, Tiny, true)]
    [InlineData(3, Bulky, false)]
    [InlineData(4, Bulky, true)]
    [Slow]
    public void Batch_leads_to_the_same_state_as_its_changes_one_by_one(int seed, int maxValue, bool isLarge)
    {
        var (random, values) = (new Random(seed), new byte[maxValue]);
        random.NextBytes(values);
        var stepped = CoordinationState.Empty with { IsLarge = isLarge };
        IRegisterState batched = stepped;
        foreach (var count in new[] { 1, 64, 300, 300, 1, 2, 64, ChangeLog.MaxCount, 7, 64 }) // the longest batch drops some of its own changes
        {
            for (var i = 0; i < count; i++)
            {
                var change = OperationFormat.Encode(NextWrite(random, values));
                stepped = (CoordinationState)stepped.Apply(change, out var expected);
                batched = batched.ApplyInBatch(change, out var actual);
                Assert.Equal(expected.ToArray(), actual.ToArray());
            }

            batched = batched.EndBatch();
            AssertSame(stepped, (CoordinationState)batched);
        }

        // Tiny values have reached the limit of the count, and bulky ones that of the size.
        var log = stepped.Store.Log;
        Assert.Equal(maxValue == Tiny, log.All.Length > ChangeLog.MaxCount - MaxEdits);
        Assert.Equal(maxValue == Bulky, log.Bytes > ChangeLog.MaxBytes - (2 * MaxEdits * Bulky));
    }

    private static WriteStore NextWrite(Random random, byte[] values)
    {
        StoreCondition[] conditions = random.Next(4) == 0 ? [new StoreCondition(StoreConditionKind.Exists, $"k{random.Next(Keys)}")] : [];
        return new WriteStore([.. conditions], [.. Enumerable.Range(random.Next(Keys), random.Next(1, MaxEdits + 1)).Select(NextEdit)]);

        StoreEdit NextEdit(int key) => random.Next(8) switch
        {
            0 => new DeleteEntry($"k{key}"),
            1 => new AddToEntry($"n{key}", 1),
            _ => new SetEntry($"k{key}", PayloadKind.Bytes, values.AsMemory(random.Next(values.Length))),
        };
    }

    private static void AssertSame(CoordinationState expected, CoordinationState actual)
    {
        var (one, other) = (expected.Store.Log, actual.Store.Log);
        Assert.Equal((one.StartVersion, one.Bytes, one.Turnover), (other.StartVersion, other.Bytes, other.Turnover));
        Assert.Equal(one.All.Select(Describe), other.All.Select(Describe));
        Assert.InRange(other.All.Length, 0, ChangeLog.MaxCount);
        Assert.InRange(other.Bytes, 0, ChangeLog.MaxBytes);
        Assert.Equal(Encode(expected).Select(Hash), Encode(actual).Select(Hash));
    }

    private static string Describe(StoredChange change) => $"{change.Version} {change.Key} {change.Entry?.Value.Length}";

    private static string Hash(byte[] bytes) => Convert.ToHexString(SHA256.HashData(bytes));

    private static IEnumerable<byte[]> Encode(CoordinationState state) => state.IsLarge ? state.PiecesSince(CoordinationState.Empty) : [state.Save().ToArray()];
}
