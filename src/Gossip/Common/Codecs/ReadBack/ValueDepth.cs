namespace Gossip.Codecs;

/// <summary>Orleans' serializer follows references without a limit, so a long chain would overflow the stack of its writer or of a reader.</summary>
internal static class ValueDepth
{
    public const int MaxInOrleansForm = 1000;

    public static PayloadException TooDeep(Type type, int limit) =>
        new($"This value of {TypeNames.InSource(type)} has more than {limit} levels of nested objects. Keep a long chain of them in a list.");

    public static bool IsTooDeepForOrleans(object? value) => IsTooDeep(value, new(ReferenceEqualityComparer.Instance), depth: 0);

    private static bool IsTooDeep(object? value, HashSet<object> seen, int depth)
    {
        if (value is null || ValueLayout.Of(value.GetType()) is not { IsFlat: false, IsEquatable: false } layout || !seen.Add(value))
        {
            return false;
        }

        return depth == MaxInOrleansForm || PartsOf(value, layout).Exists(part => IsTooDeep(part, seen, depth + 1));
    }

    private static List<object?> PartsOf(object value, ValueLayout layout)
    {
        var hasNestedItems = layout is { IsCollection: true, IsDocument: false } && !ValueLayout.IsScalar(layout.Element);
        var parts = hasNestedItems ? ValueLayout.ItemsOf(value) : [];
        var written = layout.Members.Where(member => member.HasId || !layout.IsOrleans).Where(static member => !ValueMember.BelongsToProcess(member.Type));
        parts.AddRange(written.Select(member => member.Get(value)));
        return parts;
    }
}
