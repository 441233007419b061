using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Gossip.Codecs;

/// <summary>
/// Compares a value with what a reader gets, field by field, and each pair of objects once. It only reads the value: getters run on the copy. An object
/// that is referenced twice may return as two, and a collection as another class that its declared type allows.
/// </summary>
[UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "What trimming hides is not compared.")]
internal sealed class CopyComparison(ComparisonRules rules)
{
    /// <summary>The result for each pair. One that is being compared counts as equal, which ends a cycle.</summary>
    private readonly Dictionary<Pair, Difference?> _results = [];

    /// <summary>Gets the classes and structures that the value has.</summary>
    public HashSet<ValueLayout> Layouts { get; init; } = [];

    /// <summary>Is asked for the innermost member of each difference. If it agrees, the comparison goes on.</summary>
    public Predicate<ValueMember>? Excuses { get; init; }

    /// <summary>A comparison without excuses, which can tell an item's copy from other items.</summary>
    private CopyComparison Strict => field ??= Excuses is null ? this : new(rules) { Layouts = Layouts };

    /// <summary>Finds the first difference, or returns null.</summary>
    public Difference? Compare(object? original, object? copy, Type declared)
    {
        if (NeedsNoComparison(original, copy, declared))
        {
            return null;
        }

        if (original is null)
        {
            return new(Change.Value);
        }

        if (copy is null)
        {
            // MessagePack writes null for a class that no [Union] names.
            return declared.IsAbstract ? new(Change.Class, original.GetType()) : new(Change.Value);
        }

        var layout = ValueLayout.Of(original.GetType());
        if (!HasFittingClass(original, copy, layout, declared))
        {
            return new(declared == typeof(object) ? Change.Untyped : Change.Class, layout.Type, copy.GetType());
        }

        var difference = LeafEquality.AreEqual(original, copy, layout, rules.IsLenient) switch
        {
            true => null,
            false => new(Change.Value, layout.Type),
            null => CompareOnce(original, copy, layout),
        };
        return difference is null || IsAsConverted(original, copy, layout) ? null : difference;
    }

    private static bool HasFittingClass(object original, object copy, ValueLayout layout, Type declared)
    {
        if (layout.Type == copy.GetType())
        {
            return true;
        }

        if (declared == typeof(object))
        {
            return layout.IsEquatable && original.Equals(copy);
        }

        return layout is { IsEquatable: true } or { IsCollection: true, State: [] } || original is JsonNode;
    }

    private static object? Read(object owner, string property) => owner.GetType().GetProperty(property)?.GetValue(owner);

    private bool NeedsNoComparison(object? original, object? copy, Type declared) => original switch
    {
        int or long or bool or string when original.Equals(copy) => true, // the most frequent parts need no layout
        _ when ReferenceEquals(original, copy) => true,
        _ when original?.GetType() == typeof(object) => true, // a lock
        JsonElement or JsonNode or JsonDocument => rules.IsLenient,
        _ => rules.IsLenient && declared == typeof(object),
    };

    private bool IsAsConverted(object original, object copy, ValueLayout layout)
    {
        if (!rules.IsConverted(layout.Type))
        {
            return false;
        }

        return layout is { IsEquatable: true, Type.IsValueType: true } || copy.Equals(ShallowCopy.Of(original));
    }

    private Difference? CompareOnce(object original, object copy, ValueLayout layout)
    {
        RuntimeHelpers.EnsureSufficientExecutionStack();
        Layouts.Add(layout);
        if (layout is { Type.IsValueType: true } or { IsFlat: true })
        {
            return CompareParts(original, copy, layout);
        }

        var pair = new Pair(original, copy);
        if (_results.TryAdd(pair, null) && CompareParts(original, copy, layout) is { } difference)
        {
            _results[pair] = difference;
        }

        return _results[pair];
    }

    private Difference? CompareParts(object original, object copy, ValueLayout layout)
    {
        if (layout.IsMemory)
        {
            var toArray = layout.Type.GetMethod(nameof(Memory<>.ToArray));
            return Compare(toArray?.Invoke(original, null), toArray?.Invoke(copy, null), typeof(Array));
        }

        if (layout.IsLazy)
        {
            var isSet = Read(original, nameof(Lazy<>.IsValueCreated)) is true;
            return isSet ? Compare(Read(original, nameof(Lazy<>.Value)), Read(copy, nameof(Lazy<>.Value)), layout.Type.GenericTypeArguments[0]) : null;
        }

        return CompareMembers(original, copy, layout) ?? (original, copy) switch
        {
            (Exception error, Exception other) => CompareErrors(error, other),
            (IEnumerable, IEnumerable) => CompareCollections(original, copy, layout),
            _ => null,
        };
    }

    private Difference? CompareErrors(Exception original, Exception copy) =>
        Compare(original.Message, copy.Message, typeof(string)) ?? Compare(original.InnerException, copy.InnerException, typeof(Exception));

    private Difference? CompareMembers(object original, object copy, ValueLayout layout)
    {
        foreach (var member in rules.StateOf(layout))
        {
            var declared = original is IUnion ? typeof(IUnion) : member.Type;
            if (CompareMember(member, member.Get(original), copy, declared) is not { } difference)
            {
                continue;
            }

            var isExcused = difference.Path.IsEmpty && Excuses?.Invoke(member) == true;
            if (!isExcused)
            {
                return difference.Within(member);
            }
        }

        return null;
    }

    private Difference? CompareMember(ValueMember member, object? value, object copy, Type declared)
    {
        var isAsConverted = member is { HasConverter: true, Type.IsValueType: true } && !ValueLayout.Of(member.Type).IsOpaque;
        if (isAsConverted || Compare(value, member.Get(copy), declared) is not { } difference)
        {
            return null;
        }

        return CacheFieldDetector.Explains(member, value, copy, (one, other) => IsCopy(one, other, declared)) ? null : difference;
    }

    private Difference? CompareCollections(object original, object copy, ValueLayout layout)
    {
        if (LosesComparer(original, copy))
        {
            return new(Change.Comparer);
        }

        // No reader creates a query, so a constructor has made both. It is code, as an event is, and must not run.
        var isCode = layout.IsQuery && ValueLayout.Of(copy.GetType()).IsQuery && original is not ICollection;
        return isCode ? null : CompareItems(original, copy, layout);
    }

    private bool LosesComparer(object original, object copy)
    {
        if (rules.IsLenient || Comparers.OwnOf(original) is not { } own)
        {
            return false;
        }

        return !IsCopy(own, Comparers.OwnOf(copy), own.GetType());
    }

    private Difference? CompareItems(object original, object copy, ValueLayout layout)
    {
        var items = ValueLayout.ItemsOf(original);
        var copies = new ItemMatcher(original, ValueLayout.ItemsOf(copy), layout.Element, IsCopy);
        for (var i = 0; i < Math.Min(items.Count, copies.Count); i++)
        {
            if (Compare(items[i], copies.Find(items[i], i), layout.Element) is { } difference)
            {
                return difference;
            }
        }

        return items.Count == copies.Count ? null : new(Change.Value, layout.Type);
    }

    private bool IsCopy(object? original, object? copy, Type declared) => Strict.Compare(original, copy, declared) is null;

    /// <summary>Two objects, told from others by their references.</summary>
    private readonly record struct Pair(object Original, object Copy)
    {
        public bool Equals(Pair other) => Original == other.Original && Copy == other.Copy;

        public override int GetHashCode() => HashCode.Combine(RuntimeHelpers.GetHashCode(Original), RuntimeHelpers.GetHashCode(Copy));
    }
}
