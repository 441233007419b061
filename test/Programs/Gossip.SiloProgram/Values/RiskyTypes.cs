using System.Text.Json.Serialization;

namespace Gossip.SiloProgram.Values;

/// <summary>What neither a writer nor a reader may change. Each thread has its own, because tests run side by side.</summary>
internal static class StaticData
{
    [ThreadStatic]
    private static int _calls;

    [field: ThreadStatic]
    public static Dictionary<string, List<string>> Cities => field ??= new(StringComparer.Ordinal) { ["north"] = ["oslo"], ["south"] = ["rome", "bari"] };

    public static string Text => $"{_calls} {ValueText.Of(Cities)}";

    public static int CountCall() => ++_calls;
}

/// <summary>Its getters show another member, and static data.</summary>
[GenerateSerializer]
internal sealed class WithViews<T>
{
    public IReadOnlyCollection<T> Shown => Waiting;

    public List<string> Cities => StaticData.Cities[Region];

    [Id(0)]
    public Queue<T> Waiting { get; set; } = [];

    [Id(1)]
    public string Region { get; set; } = "north";
}

[GenerateSerializer]
internal sealed class Validated<T>(T content, int count)
{
    [Id(0)]
    public T Content { get; set; } = content;

    [Id(1)]
    public int Count { get; set; } = count >= 0 ? count : throw new ArgumentOutOfRangeException(nameof(count));
}

[GenerateSerializer]
internal sealed class Clamped<T>(T content, int count)
{
    [Id(0)]
    public T Content { get; set; } = content;

    [Id(1)]
    public int Count { get; set; } = Math.Min(count, 100);
}

/// <summary>Two of them can become equal while a set has both.</summary>
[GenerateSerializer]
internal sealed record Ranked
{
    [Id(0)]
    public int Rank { get; set; }

    public static HashSet<Ranked> SetOf(int first, int second)
    {
        Ranked[] items = [new() { Rank = -1 }, new() { Rank = -2 }];
        var set = items.ToHashSet();
        (items[0].Rank, items[1].Rank) = (first, second);
        return set;
    }
}

/// <summary>It has a cache, and each method that no serializer runs changes the object and static data.</summary>
internal sealed class WithEffects<T>(T content) : IHasCache
{
    [NonSerialized]
    private int _calls;

    private string? _title;

    public T Content { get; } = content;

    public string Title => _title ??= typeof(T).Name;

    [JsonIgnore]
    [Newtonsoft.Json.JsonIgnore]
    public int Next => Count();

    internal int NextOfAssembly => Count();

    public override int GetHashCode() => Count();

    public override string ToString() => $"{Count()}";

    private int Count() => _calls = StaticData.CountCall();
}

[GenerateSerializer]
internal sealed class Tree<T>
{
    [Id(0)]
    public T? Content { get; set; }

    [Id(1)]
    public Dictionary<string, Tree<T>> Children { get; set; } = [];
}
