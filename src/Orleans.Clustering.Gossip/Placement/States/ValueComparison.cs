using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.InteropServices;
using Gossip.Codecs;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Compares a value with its copy, field by field, private ones too. A storage may keep any member, whatever its attributes say. In doubt, the two differ.
/// </summary>
internal sealed class ValueComparison
{
    /// <summary>A stack of its own, because a linked list can be deeper than the thread's.</summary>
    private readonly Stack<Pair> _open = new();

    private readonly Dictionary<object, object> _copies = new(ReferenceEqualityComparer.Instance);
    private readonly HashSet<Type> _types;

    private ValueComparison(HashSet<Type> types) => _types = types;

    /// <summary>Names a member in which the copy differs, or returns null.</summary>
    /// <param name="original">The value.</param>
    /// <param name="copy">Its copy.</param>
    /// <param name="types">Gets the types of the objects in the value.</param>
    public static string? FindLoss(object? original, object? copy, HashSet<Type> types)
    {
        var comparison = new ValueComparison(types);
        comparison._open.Push(new Pair(original, copy, Member: null));
        while (comparison._open.TryPop(out var pair))
        {
            if (!comparison.Visit(pair))
            {
                return pair.Member is { } member ? NameOf(member) : $"the {original?.GetType().Name ?? "state"}";
            }
        }

        return null;
    }

    /// <summary>The compiler names the field of a property <c>&lt;Name&gt;k__BackingField</c>.</summary>
    private static string NameOf(FieldInfo member) => $"{member.DeclaringType!.Name}.{member.Name.TrimStart('<').Split('>')[0]}";

    /// <summary>The compiler's own list for <c>[a, b]</c> has only its items. Every serializer reads it back as another list.</summary>
    private static bool IsCollectionExpression(Type type) => type.IsGenericType && type.Name.StartsWith("<>z__ReadOnly", StringComparison.Ordinal);

    private static ReadOnlySpan<byte> BytesOf(Array numbers) =>
        MemoryMarshal.CreateReadOnlySpan(ref MemoryMarshal.GetArrayDataReference(numbers), Buffer.ByteLength(numbers));

    /// <summary>The order of a concurrent dictionary depends on how it has grown.</summary>
    private static IEnumerable ItemsOf(IEnumerable collection, Type type)
    {
        if (!type.IsGenericType || type.GetGenericTypeDefinition() != typeof(ConcurrentDictionary<,>))
        {
            return collection;
        }

        var map = (IDictionary)collection;
        return map.Keys.Cast<object>().OrderBy(static key => key.GetHashCode()).SelectMany(key => new[] { key, map[key] });
    }

    /// <summary>Compares two objects themselves, and leaves their parts for later.</summary>
    private bool Visit(Pair pair)
    {
        if (pair is not { Original: { } original, Copy: { } copy })
        {
            return pair.Original is null && pair.Copy is null;
        }

        // The class of a reference depends on the interface as which it was read.
        if (original is GrainReference)
        {
            return original.Equals(copy);
        }

        var type = original.GetType();
        if (IsCollectionExpression(type))
        {
            return copy is IList items && VisitItems((IEnumerable)original, items, pair.Member);
        }

        if (type != copy.GetType())
        {
            return false;
        }

        _types.Add(type);
        var layout = MigrationLayout.Of(type);
        if (layout.Core == FrameworkValueView.Equatable)
        {
            return original.Equals(copy);
        }

        // An object that two members share must be shared in the copy too. Empty arrays are shared by chance.
        if (!type.IsValueType && original is not Array { Length: 0 } && !_copies.TryAdd(original, copy))
        {
            return ReferenceEquals(_copies[original], copy);
        }

        foreach (var field in layout.Fields)
        {
            var member = TypeOrigin.IsPlatform(field.DeclaringType!) ? pair.Member : field;
            _open.Push(new Pair(field.GetValue(original), field.GetValue(copy), member));
        }

        foreach (var comparer in layout.Comparers)
        {
            _open.Push(new Pair(comparer.GetValue(original), comparer.GetValue(copy), pair.Member));
        }

        return layout.Core switch
        {
            FrameworkValueView.None => true,
            FrameworkValueView.Numbers => BytesOf((Array)original).SequenceEqual(BytesOf((Array)copy)),
            FrameworkValueView.Collection => VisitItems((IEnumerable)original, (IEnumerable)copy, pair.Member),
            _ => false,
        };
    }

    private bool VisitItems(IEnumerable original, IEnumerable copy, FieldInfo? member)
    {
        using var copied = ItemsOf(copy, copy.GetType()).Cast<object?>().GetEnumerator();
        foreach (var item in ItemsOf(original, original.GetType()))
        {
            if (!copied.MoveNext())
            {
                return false;
            }

            _open.Push(new Pair(item, copied.Current, member));
        }

        return !copied.MoveNext();
    }

    /// <param name="Original">A part of the value.</param>
    /// <param name="Copy">The same part of the copy.</param>
    /// <param name="Member">The nearest field of the application's types that leads to them.</param>
    private readonly record struct Pair(object? Original, object? Copy, FieldInfo? Member);
}
