using System.Collections;
using Gossip.Codecs;

namespace Orleans.Clustering.Gossip;

/// <summary>Decides what a reader may do with the result of a getter that has no setter. It changes only what the fields of the new object hold.</summary>
internal static class ReadOnlyPropertyRule
{
    /// <summary>The longest chain of private fields that is followed. Objects can form a cycle.</summary>
    private const int MaxDepth = 4;

    /// <summary>Whether a reader can fill the value, and no other stored member restores it. A view or static data is no such part.</summary>
    public static bool IsOwnPart(object owner, object value)
    {
        if (!CanBeFilled(value))
        {
            return false;
        }

        var unstored = ValueLayout.Of(owner.GetType()).Members.Where(static member => member is { IsHidden: true } or { IsExcluded: true });
        var held = new HashSet<object>(ReferenceEqualityComparer.Instance);
        var level = unstored.Select(member => member.Get(owner));
        for (var depth = 0; depth < MaxDepth; depth++)
        {
            var found = level.OfType<object>().Where(each => each != owner).Where(held.Add).ToList();
            level = found.SelectMany(PartsOf);
        }

        return held.Contains(value) || InitializerInspector.ValuesOfFields(value).Any(inner => inner == owner || IsHeldCollection(inner));

        // All empty lists share one array.
        bool IsHeldCollection(object? inner) => inner is IEnumerable and not (Array or string) && held.Contains(inner);
    }

    /// <summary>Creates an object that the reader fills and drops. Skipping the member would skip the first mention of each object in it.</summary>
    public static object? CreateStandIn(object value)
    {
        if (!CanBeFilled(value))
        {
            return null;
        }

        var blank = InitializerInspector.TryCreate(value.GetType());
        if (value is IEnumerable)
        {
            return blank;
        }

        return blank ?? ShallowCopy.Of(value);
    }

    public static bool IsQueueOrStack(object? value) =>
        value is ICollection and not Array && !CanBeFilled(value) && value.GetType().GetMethod(nameof(IList.Clear), []) is not null;

    /// <summary>Newtonsoft.Json cannot add to a queue or a stack.</summary>
    private static bool CanBeFilled(object value) =>
        value is (not IEnumerable) or IList or IDictionary
        || Array.Exists(value.GetType().GetInterfaces(), static each => each.Name == typeof(ICollection<>).Name);

    private static IEnumerable<object?> PartsOf(object value) => value switch
    {
        string or Delegate or MarshalByRefObject or System.Reflection.MemberInfo => [],
        IDictionary map => map.Values.Cast<object?>(),
        IList list when !ValueLayout.IsDefault(list) => list.Cast<object?>(),
        _ when value.GetType().IsPrimitive => [],
        _ => InitializerInspector.ValuesOfFields(value),
    };
}
