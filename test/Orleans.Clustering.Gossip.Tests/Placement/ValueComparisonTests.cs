using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using Gossip.Tests;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Serialization;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Compares values with what Orleans' real serializer makes of them.</summary>
public sealed class ValueComparisonTests
{
    private static readonly Serializer Serializer = new ServiceCollection().AddSerializer().BuildServiceProvider().GetRequiredService<Serializer>();

    private static readonly Dictionary<string, Func<object?>> Whole = new(StringComparer.Ordinal)
    {
        ["null"] = static () => null,
        ["numbers"] = static () => new object[] { 1, 2L, double.NaN, 1.10m, 'x', true, DayOfWeek.Friday, Guid.NewGuid() },
        ["times"] = static () => (DateTime.Now, DateTime.UtcNow, DateTimeOffset.Now, TimeSpan.MaxValue, DateOnly.MinValue, (int?)null),
        ["addresses"] = static () => new object[] { new Uri("http://localhost/a#b"), IPAddress.Parse("::1"), new Version(1, 2), GrainId.Create("a", "b") },
        ["arrays"] = static () => (new byte[] { 1, 2 }, new[] { 1.5 }, new[] { "a", null }, Array.Empty<int>(), Array.Empty<int>()),
        ["set with holes"] = static () => Without(new HashSet<int>(Enumerable.Range(0, 100)), 5, 50),
        ["comparer"] = static () => new Dictionary<string, Note>(StringComparer.OrdinalIgnoreCase) { ["a"] = new() { Text = "b" } },
        ["sorted"] = static () => (new SortedSet<int> { 2, 1 }, new SortedDictionary<string, int>(StringComparer.Ordinal) { ["a"] = 1 }),
        ["queue and stack"] = static () => (new Queue<int>([1, 2]), new Stack<int>([1, 2])),
        ["concurrent"] = static () => new ConcurrentDictionary<int, int>(Enumerable.Range(0, 500).Select(static n => KeyValuePair.Create(n * 37, n))),
        ["immutable"] = static () => (ImmutableArray.Create(1), ImmutableList.Create("a"), ImmutableDictionary<int, int>.Empty.Add(1, 2)),
        ["empty private member"] = static () => new SecretNote { Text = "a" },
        ["collection expressions"] = static () => new Listed { One = ["a"], Two = [1, 2] },
        ["cycle"] = static () => Ring.Closed(),
    };

    private static readonly Dictionary<string, Func<object>> Lossy = new(StringComparer.Ordinal)
    {
        ["itself"] = Secret,
        ["in a list"] = static () => new List<Note> { new(), Secret() },
        ["in a map's value"] = static () => new Dictionary<int, Note[]> { [1] = [Secret()] },
        ["in a map's key"] = static () => new Dictionary<Note, int> { [Secret()] = 1 },
        ["in a tuple"] = static () => Tuple.Create(1, (Secret(), 2)),
        ["in an object"] = static () => new Ring { Load = Secret() },
        ["in a concurrent map"] = static () => new ConcurrentDictionary<int, Note> { [1] = Secret() },
    };

    public static TheoryData<string> WholeNames => [.. Whole.Keys];

    public static TheoryData<string> LossyNames => [.. Lossy.Keys];

    [Theory]
    [MemberData(nameof(WholeNames))]
    public void Value_that_survives_has_no_loss(string name) => Assert.Null(FindLoss(Whole[name]()));

    [Theory]
    [MemberData(nameof(LossyNames))]
    public void Lost_member_is_named_wherever_it_is(string name) => Assert.Equal("SecretNote._secret", FindLoss(Lossy[name]()));

    [Fact]
    public void Member_that_no_longer_shares_an_object_is_a_loss() => Assert.StartsWith("Indexed.", FindLoss(new Indexed()), StringComparison.Ordinal);

    [Fact]
    public void Other_comparer_order_length_or_class_is_a_loss()
    {
        Assert.NotNull(Compare(new HashSet<string>(StringComparer.OrdinalIgnoreCase), new HashSet<string>(StringComparer.Ordinal)));
        Assert.NotNull(Compare(new List<int> { 1, 2 }, new List<int> { 2, 1 }));
        Assert.NotNull(Compare(new List<int> { 1 }, new List<int> { 1, 2 }));
        Assert.NotNull(Compare(new List<int> { 1, 2 }, new List<int> { 1 }));
        Assert.NotNull(Compare(new byte[] { 1, 2 }, new byte[] { 1, 3 }));
        Assert.NotNull(Compare(new SecretNote(), new Note()));
    }

    [Fact]
    [Slow]
    public void Long_chain_needs_no_deep_stack()
    {
        Assert.Null(Compare(Chain(), Chain()));

        static Ring? Chain() => Enumerable.Range(0, 200_000).Aggregate((Ring?)null, static (next, _) => new Ring { Next = next });
    }

    [Fact]
    public void Types_of_nested_objects_are_collected()
    {
        HashSet<Type> types = [];
        List<Note> value = [new SecretNote()];

        ValueComparison.FindLoss(value, value, types);

        Assert.Contains(typeof(SecretNote), types);
    }

    private static SecretNote Secret() => new SecretNote().Hide("secret");

    private static HashSet<int> Without(HashSet<int> set, params int[] items)
    {
        set.ExceptWith(items);
        set.Add(1000);
        return set;
    }

    private static string? FindLoss(object? value) => Compare(value, Serializer.Deserialize<object>(Serializer.SerializeToArray(value)));

    private static string? Compare(object? original, object? copy) => ValueComparison.FindLoss(original, copy, []);
}

[GenerateSerializer]
public sealed class Ring
{
    [Id(0)]
    public Ring? Next { get; set; }

    [Id(1)]
    public object? Load { get; set; }

    public static Ring Closed()
    {
        var ring = new Ring();
        ring.Next = new Ring { Next = ring };
        return ring;
    }
}

[GenerateSerializer]
public sealed class Listed
{
    [Id(0)]
    public IReadOnlyList<string> One { get; init; } = [];

    [Id(1)]
    public IEnumerable<int> Two { get; init; } = [];
}

[GenerateSerializer]
public sealed class Indexed
{
    [NonSerialized]
    private readonly List<int> _view;

    public Indexed() => _view = Items;

    [Id(0)]
    public List<int> Items { get; set; } = [];

    public int CountView() => _view.Count;
}
