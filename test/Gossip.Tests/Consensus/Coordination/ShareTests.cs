using Gossip.Coordination;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>The step to a large store, and its shares, as the voters compute them.</summary>
public sealed class ShareTests : CoordinationStateBench
{
    private const int MiB = 1024 * 1024;

    private static readonly byte[] Zeros = new byte[MiB];

    /// <summary>The prefix and the reserve of each share that can grow, as docs/features/coordination.md states them.</summary>
    private static readonly Dictionary<string, int> Reserves = new()
    {
        ["app/"] = 2 * MiB,
        ["orleans/reminders/"] = 4 * MiB,
        ["orleans/leases/"] = MiB,
        ["orleans/state/"] = 4 * MiB,
    };

    public enum Bug
    {
        None,
        StaysSmall,
        OneLimitForAll,
        RestoreForgetsShares,
    }

    [Fact]
    public void Small_store_treats_a_large_value_as_undecodable()
    {
        Set("a", "b");
        var before = State;

        var refused = Write([], new SetEntry("a", PayloadKind.Bytes, Zeros.AsMemory(0, 65_537)));

        Assert.Same(before, State);
        Assert.Equal((CoordinationOutcome.Unsupported, before.Version), (refused.Outcome, refused.Version));
        Assert.Equal((1, 0), (Apply(new EnlargeStore()).Number, Apply(new EnlargeStore()).Number));
        Assert.Equal(CoordinationOutcome.Done, Write([], new SetEntry("a", PayloadKind.Bytes, Zeros)).Outcome);
        Assert.Equal(CoordinationOutcome.Unsupported, Write([], new SetEntry("a", PayloadKind.Bytes, new byte[MiB + 1])).Outcome);
    }

    [Theory]
    [InlineData("app/", 51)]
    [InlineData("orleans/reminders/", 53)]
    [InlineData("orleans/leases/", 50)]
    [InlineData("orleans/state/", 53)]
    public void Full_share_leaves_the_others_their_reserves(string greedy, int mebibytes)
    {
        Apply(new EnlargeStore());

        Assert.Equal(mebibytes * MiB, Fill(greedy));
        Assert.All(Reserves.Where(other => other.Key != greedy), other => Assert.Equal(other.Value, Fill(other.Key)));
        Assert.All(Enumerable.Range(0, 8), i => Assert.Equal(CoordinationOutcome.Done, Put($"cache/{i}", MiB, TimeSpan.FromHours(1)).Outcome));
        Assert.Equal(GossipStore.MaxSize, State.Store.Bytes);
        Assert.Equal(CoordinationOutcome.Done, Request(Open(1), 1, "x").Outcome);
        Assert.Equal(CoordinationOutcome.Done, Put($"{greedy}0", MiB).Outcome); // an overwrite needs no room
    }

    /// <summary>Voters of version 0.3 compute the same, and its logs hold such writes.</summary>
    [Fact]
    public void Unmarked_write_evicts_the_oldest_entries_whoever_wrote_them()
    {
        Apply(new EnlargeStore());
        var cached = new byte[MiB - 100];
        new CacheHeader(TimeSpan.TicksPerHour, 0, DateTime.UnixEpoch.Ticks).Write(cached);
        for (var i = 0; i < 9; i++)
        {
            Write([], new SetEntry($"cache/{i}", PayloadKind.Bytes, i % 2 == 0 ? cached : new byte[cached.Length], TimeSpan.FromHours(1)));
            Assert.Equal(Enumerable.Range(0, i + 1).TakeLast(4).Select(static kept => $"cache/{kept}"), State.List("").Select(static entry => entry.Key));
        }

        Assert.Equal(State.Shares.Cache, State.Shares.Application);
    }

    [Fact]
    public void Full_locks_leave_the_entries_their_room()
    {
        Apply(new EnlargeStore());
        var (lease, count) = (Open(1), 0);

        while (Request(lease, ++count, $"{count}".PadRight(512)).Outcome == CoordinationOutcome.Done)
        {
            Assert.InRange(State.Locks.Bytes, 0, 3 * MiB);
        }

        Assert.InRange(State.Locks.Bytes, (3 * MiB) - 1024, 3 * MiB);
        Assert.Equal(51 * MiB, Fill("app/"));
    }

    [Fact]
    [Slow]
    public void Random_writes_keep_the_rules_of_the_shares() =>
        Assert.All(Enumerable.Range(1, 4), static seed => Assert.Null(FindViolation((ulong)seed, Bug.None)));

    [Theory]
    [InlineData(Bug.StaysSmall)]
    [InlineData(Bug.OneLimitForAll)]
    [InlineData(Bug.RestoreForgetsShares)]
    [Slow]
    public void Random_writes_detect_an_injected_bug(Bug bug) => Assert.Contains(Enumerable.Range(1, 20), seed => FindViolation((ulong)seed, bug) is not null);

    /// <summary>
    /// Plays random writes against a model. A second voter, which now and then receives the state instead of the changes, must give the same results.
    /// </summary>
    private static string? FindViolation(ulong seed, Bug bug)
    {
        var random = new SeededRandom(seed);
        string[] prefixes = [.. Reserves.Keys, "cache/"];
        var (greedy, enlargeAt) = (prefixes[random.Next(Reserves.Count)], 100 + random.Next(100));
        var (state, copy, received) = (CoordinationState.Empty, CoordinationState.Empty, CoordinationState.Empty);
        List<(string Key, int Size)> model = []; // oldest first
        for (var step = 0; step < 600; step++)
        {
            var isLarge = step >= enlargeAt;
            if (step == enlargeAt && bug != Bug.StaysSmall)
            {
                (state, copy) = (state.Apply(new EnlargeStore(), out _), copy.Apply(new EnlargeStore(), out _));
            }

            var prefix = random.Next(2) == 0 ? greedy : prefixes[random.Next(prefixes.Length)];
            var (key, size) = ($"{prefix}{random.Next(200)}", random.Next(10) == 0 ? 0 : 100 + random.Next(isLarge ? MiB - 100 : 65_000));
            var write = new WriteStore([], [size == 0 ? new DeleteEntry(key) : Entry(key, size, TimeSpan.FromHours(1 + random.Next(9)))]);
            state = bug == Bug.OneLimitForAll ? ForgetShares(state) : state;
            (state, copy) = (state.Apply(write, out var result), copy.Apply(write, out var copied));

            List<(string Key, int Size)> after = [.. model.Where(entry => entry.Key != key), .. size == 0 ? [] : new[] { (key, size) }];
            while (isLarge && SizeOf(after, "cache/") > 4 * MiB)
            {
                after.RemoveAt(after.FindIndex(static entry => entry.Key.StartsWith("cache/", StringComparison.Ordinal)));
            }

            var fits = isLarge ? Reserves.Sum(share => Math.Max(share.Value, SizeOf(after, share.Key))) <= 60 * MiB : SizeOf(after, "") <= 2_883_584;
            model = fits ? after : model;
            if (result.Outcome != (fits ? CoordinationOutcome.Done : CoordinationOutcome.Full) || result != copied
                || !state.List("").OrderBy(static entry => entry.Version).Select(static entry => (entry.Key, StoreEntries.SizeOf(entry))).SequenceEqual(model))
            {
                return $"seed {seed}, step {step}: {key} of {size} bytes gave {result} and {copied}, but should {(fits ? "" : "not ")}fit";
            }

            if (random.Next(100) == 0)
            {
                received = state.IsLarge ? state.PiecesSince(received).Aggregate(received, static (part, piece) => (CoordinationState)part.WithPiece(piece)!)
                    : CoordinationFormat.TryReadState(state.Save().Span, out var read) ? read! : CoordinationState.Empty;
                copy = bug == Bug.RestoreForgetsShares ? ForgetShares(received) : received;
            }
        }

        return null;

        static int SizeOf(List<(string Key, int Size)> entries, string prefix) =>
            entries.Where(entry => entry.Key.StartsWith(prefix, StringComparison.Ordinal)).Sum(static entry => entry.Size);

        // Counts all except the cache as the application's.
        static CoordinationState ForgetShares(CoordinationState state) => state with
        {
            Store = state.Store with { Shares = state.Store.Shares with { Sizes = new(state.Shares.Entries - state.Shares.Cache, Cache: state.Shares.Cache) } },
        };
    }

    /// <summary>Creates an entry that counts exactly so many bytes.</summary>
    private static SetEntry Entry(string key, int size, TimeSpan timeToLive) =>
        new(key, PayloadKind.Bytes, Zeros.AsMemory(0, size - key.Length - CoordinationLimits.Overhead), timeToLive);

    private CoordinationResult Put(string key, int size, TimeSpan timeToLive = default)
    {
        State = State.Apply(new WriteStore([], [Entry(key, size, timeToLive)]), out var result);
        return result;
    }

    /// <summary>Writes entries of 1 MiB until one is refused. Returns their size.</summary>
    private int Fill(string prefix)
    {
        var count = Enumerable.Range(0, 100).First(i => Put($"{prefix}{i}", MiB).Outcome != CoordinationOutcome.Done);
        var refused = Put($"{prefix}small", 100);
        Assert.Equal((CoordinationOutcome.Full, (count * MiB) + 100, count * MiB), (refused.Outcome, refused.Share?.Size, refused.Share?.Limit));
        return count * MiB;
    }
}
