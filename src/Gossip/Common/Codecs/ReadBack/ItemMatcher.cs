using System.Collections;
using System.Collections.Concurrent;

namespace Gossip.Codecs;

/// <summary>Finds the copy of each item of a collection. The order of a set, a dictionary or a bag can depend on how it has grown.</summary>
/// <param name="collection">The collection whose items were copied.</param>
/// <param name="copies">The items of its copy.</param>
/// <param name="element">The declared type of the items.</param>
/// <param name="isCopy">Compares two objects of a declared type.</param>
internal sealed class ItemMatcher(object collection, List<object?> copies, Type element, Func<object?, object?, Type, bool> isCopy)
{
    private const int MaxHashDepth = 3;

    private readonly bool _isUnordered = HasNoOrder(collection);

    /// <summary>The member by which the items of a dictionary are matched. Other items are matched as a whole.</summary>
    private readonly ValueMember? _key = ValueLayout.Of(element) is { IsPair: true } pair ? pair.Find(nameof(KeyValuePair<,>.Key)) : null;

    public int Count => copies.Count;

    private ILookup<int, object?> ByHash => field ??= copies.ToLookup(HashOf);

    /// <summary>Gets the copy of the item at a position, or the likeliest one if none is equal.</summary>
    public object? Find(object? item, int position)
    {
        var inPlace = copies[position];
        if (!_isUnordered || Matches(item, inPlace))
        {
            return inPlace;
        }

        var likely = ByHash[HashOf(item)];
        var matching = likely.Concat(copies).Where(candidate => Matches(item, candidate));
        return matching.Concat(likely).FirstOrDefault(inPlace);
    }

    private static bool HasNoOrder(object collection) =>
        collection is IDictionary || Comparers.IsKeyed(collection) || collection.GetType().Name == typeof(ConcurrentBag<>).Name;

    /// <summary>Mostly the same for an object and its copy. Its own hash code is code of the application, and may be that of its reference.</summary>
    private static int HashOf(object? part, int depth) => part switch
    {
        null => 0,
        string text => LeafEquality.AsDelivered(text).GetHashCode(StringComparison.Ordinal),
        _ => ValueLayout.Of(part.GetType()) switch
        {
            { IsEquatable: true } => part.GetHashCode(),
            { IsCollection: false } layout when depth < MaxHashDepth => layout.State
                .Where(static member => member.IsDirect)
                .Aggregate(0, (hash, member) => HashCode.Combine(hash, HashOf(member.Get(part), depth + 1))),
            _ => 0,
        },
    };

    private int HashOf(object? item) => HashOf(KeyOf(item), depth: 0);

    private object? KeyOf(object? item) => _key is null ? item : _key.Get(item!);

    private bool Matches(object? item, object? candidate) => isCopy(KeyOf(item), KeyOf(candidate), _key?.Type ?? element);
}
