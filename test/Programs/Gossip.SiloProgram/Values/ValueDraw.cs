using System.Collections.Immutable;
using System.Reflection;

namespace Gossip.SiloProgram.Values;

/// <summary>A value, the type that its writer declares, and the type that its reader asks for.</summary>
internal sealed record DrawnValue(object Value, Type Written, Type Read)
{
    /// <summary>Draws a further value of the same type.</summary>
    public required Func<object> DrawAgain { get; init; }
}

/// <summary>Draws a type, and a value of it. A seed gives the same in each process.</summary>
/// <param name="seed">The seed.</param>
/// <param name="drawsRisks">Whether to draw also what some ways of writing must refuse.</param>
internal sealed class ValueDraw(int seed, bool drawsRisks = false)
{
    private const int MaxDepth = 2;

    private readonly Random _random = new(seed);

    public DrawnValue Draw()
    {
        var (definition, basis) = OneOf<(Type, Type?)>(
            (typeof(Pair<,>), null), (typeof(Pair<,>), null), (typeof(Document<,>), typeof(IDocument)), (typeof(Sale<,>), typeof(Happening)));
        var root = Record(definition, OneOf(Text, Text, Scalar)(), Any(MaxDepth));
        var read = OneOf(root.Type, basis, basis) ?? root.Type;
        return new(root.Create(), OneOf(root.Type, root.Type, root.Type, read), read) { DrawAgain = root.Create };
    }

    private static Shape Of<T>(Func<T> create) => new(typeof(T), () => create()!);

    private static Shape Record(Type definition, params Shape[] members)
    {
        var type = definition.MakeGenericType([.. members.Select(static member => member.Type)]);
        return new(type, () => Activator.CreateInstance(type, [.. members.Select(static member => member.Create())])!);
    }

    private T OneOf<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private Shape Any(int depth) => drawsRisks && depth > 0 && _random.Next(2) == 0 ? Risk(Any(depth - 1)) : Usual(depth);

    private Shape Risk(Shape content) => _random.Next(11) switch
    {
        0 => Record(typeof(WithHidden<>), content),
        1 => Collection(nameof(Derived), content),
        2 => Collection(nameof(Compared), content),
        3 => OneOf(Scalar(), content) with { Type = typeof(object) },
        4 => Collection(nameof(Viewed), content),
        5 or 6 => Collection(nameof(Guarded), content),
        7 => Record(typeof(WithEffects<>), content),
        8 => Collection(nameof(Nested), content),
        _ => Collection(nameof(Initialized), content),
    };

    private Shape Viewed<T>(Shape item) => Of(() => new WithViews<T> { Waiting = new(Some<T>(item)), Region = OneOf("north", "south") });

    /// <summary>Most values suit their constructors, so that a type's first value seems to prove it harmless.</summary>
    private Shape Guarded<T>(Shape content)
    {
        return OneOf(
            Of(() => new Validated<T>((T)content.Create(), 1) { Count = Count() }),
            Of(() => new Clamped<T>((T)content.Create(), 1) { Count = Count() }),
            Of(() => new Clamped<int>(0, 1) { Count = Count() }),
            Of(() => Ranked.SetOf(Count(), Count())));

        int Count() => OneOf(1, 2, 50, -3, 120);
    }

    private Shape Nested<T>(Shape content) => Of(() =>
    {
        var leaf = new Tree<T> { Content = (T)content.Create() };
        return Enumerable.Range(0, OneOf(2, 12, 25)).Aggregate(leaf, static (inner, _) => new() { Children = { ["sub"] = inner } });
    });

    private Shape Derived<T>(Shape item)
    {
        return OneOf(Of(Fill), Of<List<T>>(Fill), Of<IReadOnlyList<T>>(Fill));

        Page<T> Fill()
        {
            var page = new Page<T> { Total = _random.Next(1, 3) };
            page.AddRange(Some<T>(item));
            return page;
        }
    }

    private Shape Compared<T>(Shape value) => OneOf(
        Of(() => new Dictionary<string, T>(StringComparer.OrdinalIgnoreCase) { ["Ann"] = (T)value.Create() }),
        Of(() => new SortedDictionary<string, T>(StringComparer.Ordinal) { ["b"] = (T)value.Create(), ["C"] = (T)value.Create() }),
        Of(() => ImmutableDictionary.Create<string, T>(StringComparer.OrdinalIgnoreCase).Add("Ann", (T)value.Create())));

    private Shape Initialized<T>(Shape value) => Of(() =>
    {
        var state = new WithInitializers<T> { Limit = _random.Next(4), IsOpen = OneOf(false, true), ByName = { ["Ann"] = (T)value.Create() } };
        state.Contact = OneOf(state.Contact, null, new(0, "own"));
        state.Roles.RemoveRange(0, _random.Next(2));
        state.Roles.AddRange(Some<string>(Text()));
        return state.With(OneOf(null, "", "none"));
    });

    private Shape Usual(int depth) => (depth == 0 ? 0 : _random.Next(14)) switch
    {
        < 3 => Scalar(),
        < 5 => Collection(nameof(Sequence), Any(depth - 1)),
        < 7 => Collection(nameof(Set), Key()),
        < 9 => Collection(nameof(Map), Key(), Any(depth - 1)),
        9 => Record(typeof(Pair<,>), Any(depth - 1), Any(depth - 1)),
        10 => Any(depth - 1) with { Type = typeof(object) },
        11 => Record(typeof(Document<,>), Text(), Any(depth - 1)) with { Type = OneOf(typeof(IDocument), typeof(object)) },
        12 => Record(typeof(WithPrivate<>), Any(depth - 1)),
        _ => Record(drawsRisks ? typeof(WithHidden<>) : typeof(WithIgnored<>), Any(depth - 1)), // without Orleans, an ignored member is meant to be lost
    };

    private Shape Text() => Of(() => _random.GetString("abcdeé ", OneOf(3, 40, 400, 3000)));

    private Guid NextGuid() => new(_random.GetHexString(32));

    private Shape Key() => OneOf(
        Of(() => _random.Next(100)), Of(_random.NextInt64), Of(NextGuid), Of(() => (DayOfWeek)_random.Next(7)), Of(() => _random.GetHexString(4)));

    private Shape Scalar() => OneOf(
        Key(),
        Text(),
        Of(() => _random.Next(10_000) * 0.01m),
        Of(() => _random.GetItems<byte>([0, 1, 255], OneOf(2, 600))),
        Of(() => new DateTime(2026, 1, 2, _random.Next(24), 0, 0, (DateTimeKind)_random.Next(3))),
        Of(() => new DateTimeOffset(2026, 1, 2, 12, 0, 0, TimeSpan.FromHours(_random.Next(-8, 9)))),
        Of(() => TimeSpan.FromTicks(_random.Next())),
        Of(() => new Sku(_random.Next(OneOf(10, 100_000)))),
        Of(() => new CustomerId(NextGuid())),
        Of(() => new HashSet<string>(StringComparer.OrdinalIgnoreCase) { _random.GetHexString(4) }));

    private Shape Collection(string kind, params Shape[] parts)
    {
        var method = typeof(ValueDraw).GetMethod(kind, BindingFlags.Instance | BindingFlags.NonPublic)!;
        return (Shape)method.MakeGenericMethod([.. parts.Select(static part => part.Type)]).Invoke(this, [.. parts])!;
    }

    private List<T> Some<T>(Shape item) => [.. Enumerable.Range(0, _random.Next(4)).Select(_ => (T)item.Create())];

    private Shape Sequence<T>(Shape item) => OneOf(
        Of(() => Some<T>(item)),
        Of(() => Some<T>(item).ToArray()),
        Of<IReadOnlyList<T>>(() => Some<T>(item).ToArray()),
        Of(() => Some<T>(item).ToImmutableList()),
        Of(() => new Queue<T>(Some<T>(item))));

    private Shape Set<T>(Shape key) => OneOf(
        Of(() => Some<T>(key).ToHashSet()),
        Of<ISet<T>>(() => Some<T>(key).ToHashSet()),
        Of(() => Some<T>(key).ToImmutableHashSet()),
        Of(() => new SortedSet<T>(Some<T>(key))));

    private Shape Map<TKey, TValue>(Shape key, Shape value)
        where TKey : notnull
    {
        return OneOf(
            Of(Pairs),
            Of<IReadOnlyDictionary<TKey, TValue>>(Pairs),
            Of(() => Pairs().ToImmutableDictionary()),
            Of(() => new SortedDictionary<TKey, TValue>(Pairs())));

        Dictionary<TKey, TValue> Pairs() => Some<TKey>(key).Distinct().ToDictionary(static each => each, _ => (TValue)value.Create());
    }

    /// <summary>A declared type, and a source of its values.</summary>
    private sealed record Shape(Type Type, Func<object> Create);
}
