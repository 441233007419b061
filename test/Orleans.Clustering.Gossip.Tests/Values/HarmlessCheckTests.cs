using System.Collections.Concurrent;
using System.Text.Json.Serialization;
using Gossip;
using Gossip.SiloProgram.Values;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>The check only reads the caller's object, and does not refuse a value for content that a grain call would carry.</summary>
public sealed class HarmlessCheckTests(StateStorage storage) : IClassFixture<StateStorage>
{
    private const string Cut = "ab\uD83D";
    private const string Delivered = "ab\uFFFD";

    public static TheoryData<WriteWay> AllWays => WriteWays.All;

    [Theory]
    [MemberData(nameof(AllWays))]
    public void Records_that_refer_to_each_other_are_neither_hashed_nor_printed(WriteWay way)
    {
        var user = new User { Name = "guest", Profile = new() };
        user.Profile.User = user;

        Assert.Equal("GUEST", storage.Pass(way, user).Label);
    }

    [Theory]
    [MemberData(nameof(AllWays))]
    public void Getter_runs_on_the_value_once_and_a_private_query_never(WriteWay way)
    {
        var value = new Observed { Name = "tea" };

        storage.Write(way, value);

        Assert.Equal((1, 0), (value.Reads, value.Enumerations));
    }

    [Theory]
    [MemberData(nameof(AllWays))]
    public void Half_an_emoji_returns_as_a_grain_call_delivers_it(WriteWay way)
    {
        var bag = new Carrying<Dictionary<string, Mail>>(new(StringComparer.Ordinal) { [Cut] = new(Cut + new string('x', 300)), ["b"] = new("b") });

        Assert.Equal(Delivered, storage.Pass(way, Cut));
        Assert.Equal(Delivered, storage.Pass(way, new Carrying<string>(Cut)).Value);
        Assert.StartsWith(Delivered, storage.Pass(way, bag).Value[Delivered].Address, StringComparison.Ordinal);
        Assert.Contains(storage.Pass(way, new Carrying<(char, Mail)>((Cut[2], new("")))).Value.Item1, "\uD83D\uFFFD");
    }

    [Theory]
    [MemberData(nameof(AllWays))]
    public void Keys_that_would_become_one_are_refused(WriteWay way) =>
        Assert.Throws<PayloadException>(() => storage.Write(way, new Carrying<HashSet<string>>([Cut, "ab\uD83E"])));

    [Theory]
    [InlineData("2027-01-02T03:04:05Z")]
    [InlineData("2027-01-02T03:04:05.000+05:00")]
    [InlineData("/Date(0)/")]
    public void Text_that_looks_like_a_time_returns_as_text_and_a_time_as_a_time(string text)
    {
        object[] values = [text, DateTime.UnixEpoch, new DateTimeOffset(2027, 1, 2, 3, 4, 5, TimeSpan.FromHours(5)), double.NaN];
        var state = new Carrying<(object, object[], Dictionary<string, object>)>((text, values, new(StringComparer.Ordinal) { ["at"] = text }));

        Assert.Equal(ValueText.Of(state.Value.Item2), ValueText.Of(storage.Pass(state).Value.Item2));
        Assert.Equal((text, text), (storage.Pass(state).Value.Item1, storage.Pass(state).Value.Item3["at"]));
        Assert.Equal(DateTime.UnixEpoch, storage.Read<Carrying<object>>(storage.OfOrleans.Serialize(new Carrying<object>(DateTime.UnixEpoch))).Value);
    }

    [Theory]
    [MemberData(nameof(AllWays))]
    public void Value_that_changes_while_it_is_written_is_kept_but_hides_no_fault(WriteWay way)
    {
        var hits = new Changing<int>();
        var faulty = new Changing<Clamped<List<int>>> { Part = new([], 1) { Count = 120 } };
        var hiding = new Changing<WithHidden<int>> { Part = new(7) };

        Assert.Single(storage.Pass(way, hits).ByPage);
        Assert.Contains("_content", Assert.Throws<PayloadException>(() => storage.Write(way, hiding)).Message, StringComparison.Ordinal);
        Assert.True(Record.Exception(() => Assert.Equal(120, storage.Pass(way, faulty).Part!.Count)) is null or PayloadException);
    }

    [Fact]
    public async Task Counters_of_another_thread_fail_no_write()
    {
        var state = new Carrying<(ConcurrentDictionary<string, long> Hits, ConcurrentQueue<int> Waiting, Mail Owner)>(
            (new(StringComparer.Ordinal), [], new("a")));
        using var end = new CancellationTokenSource();
        var counting = Task.Factory.StartNew(Count, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

        var errors = Enumerable.Range(0, 100).Select(_ => Record.Exception(() => storage.Write(state))).OfType<Exception>().ToList();
        await end.CancelAsync();
        await counting;

        Assert.Empty(errors);

        void Count()
        {
            for (var i = 0; !end.IsCancellationRequested; i++)
            {
                state.Value.Hits.AddOrUpdate($"page{i % 50}", 1, static (_, count) => count + 1);
                state.Value.Waiting.Enqueue(i);
                state.Value.Waiting.TryDequeue(out _);
            }
        }
    }

    [Fact]
    public void Difference_deep_in_dictionaries_is_compared_once()
    {
        var pairs = 0;
        var comparison = new global::Gossip.Codecs.CopyComparison(new() { IsConverted = _ => ++pairs < 0 }); // asked for each pair that differs

        Assert.NotNull(comparison.Compare(Nest("a", 20), Nest("b", 20), typeof(Tree<string>)));
        Assert.InRange(pairs, 20, 100);
    }

    [Theory]
    [MemberData(nameof(AllWays))]
    public void Value_that_is_too_deep_is_refused_before_the_stack_ends(WriteWay way)
    {
        var error = Assert.Throws<PayloadException>(() => storage.Write(way, Nest("a", 200_000)));

        Assert.Matches("levels|depth", error.Message);
    }

    [Fact]
    public void State_is_refused_exactly_where_a_reader_ends()
    {
        Assert.Equal("a", Enumerable.Range(0, 31).Aggregate(storage.Pass(Nest("a", 31)), static (tree, _) => tree.Children["sub"]).Content);
        Assert.Contains("more than 64 levels", Assert.Throws<PayloadException>(() => storage.Write(Nest("a", 32))).Message, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(AllWays))]
    public void Lazy_value_must_return_once_it_is_set(WriteWay way)
    {
        var (unset, set) = (new Drawing(), new Drawing());
        set.Draw();

        storage.Write(way, unset);

        Assert.Contains("[NonSerialized]", Assert.Throws<PayloadException>(() => storage.Write(way, set)).Message, StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(AllWays))]
    public void Private_field_that_was_emptied_is_no_unset_cache(WriteWay way) =>
        Assert.Throws<PayloadException>(() => storage.Write(way, new Couponed().Redeem()));

    [Theory]
    [InlineData(WriteWay.EntryOfSilo)]
    [InlineData(WriteWay.Message)]
    public void Collection_without_an_id_must_return_if_a_property_of_any_name_shows_it(WriteWay way) =>
        Assert.Contains("_rows", Assert.Throws<PayloadException>(() => storage.Write(way, new Journal().Add(5))).Message, StringComparison.Ordinal);

    private static Tree<string> Nest(string content, int depth) =>
        Enumerable.Range(0, depth).Aggregate(new Tree<string> { Content = content }, static (inner, _) => new() { Children = { ["sub"] = inner } });

    internal sealed record User
    {
        private string? _label;

        public string Name { get; init; } = "";

        public Profile? Profile { get; init; }

        public string Label => _label ??= Name.ToUpperInvariant();
    }

    internal sealed record Profile
    {
        [JsonIgnore]
        [Newtonsoft.Json.JsonIgnore]
        public User? User { get; set; }
    }

    /// <summary>Its constructor has code, so it is always read back.</summary>
    internal sealed class Mail(string address)
    {
        public string Address { get; } = address.Trim();
    }

    internal sealed class Observed
    {
        private readonly IEnumerable<int> _query;
        private string? _upper;

        public Observed() => _query = Enumerable.Range(0, 3).Select(_ => ++Enumerations);

        public string Name { get; set; } = "";

        [JsonIgnore]
        [Newtonsoft.Json.JsonIgnore]
        public int Reads { get; private set; }

        [JsonIgnore]
        [Newtonsoft.Json.JsonIgnore]
        public int Enumerations { get; private set; }

        public string Upper => (++Reads, _upper ??= Name.ToUpperInvariant()).Item2;

        public int Sum() => _query.Sum();
    }

    /// <summary>A writer's look at its last member counts a hit, as another thread would just then.</summary>
    internal sealed class Changing<T>
    {
        public ConcurrentDictionary<string, long> ByPage { get; set; } = new(StringComparer.Ordinal) { ["home"] = 0 };

        public T? Part { get; set; }

        public bool IsCounted => ++ByPage["home"] > 0;
    }

#pragma warning disable ORLEANS0004 // the missing [Id] is the subject
    [GenerateSerializer]
    internal sealed class Journal
    {
        private readonly List<int> _rows = [];

        [Id(0)]
        public string Title { get; set; } = "";

        public IReadOnlyList<int> Entries => _rows.AsReadOnly();

        public Journal Add(int row)
        {
            _rows.Add(row);
            return this;
        }
    }
#pragma warning restore ORLEANS0004

    internal sealed class Drawing
    {
        private readonly Lazy<Guid> _ticket = new(Guid.NewGuid);

        public string Name { get; set; } = "";

        public Guid Draw() => _ticket.Value;
    }

    internal sealed class Couponed
    {
        private string? _coupon = "welcome";

        public bool HasCoupon => _coupon is not null;

        public Couponed Redeem()
        {
            _coupon = null;
            return this;
        }
    }
}
