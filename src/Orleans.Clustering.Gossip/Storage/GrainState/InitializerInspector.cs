using System.Collections;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Gossip.Codecs;

namespace Orleans.Clustering.Gossip;

/// <summary>Looks at a new object of a state's class, to learn what its constructor and its initializers give it.</summary>
internal static class InitializerInspector
{
    /// <summary>An initializer's objects can form a cycle.</summary>
    private const int MaxDepth = 4;

    public static bool HasDefaultConstructor(Type type) => type.GetConstructor(ValueLayout.Declared, []) is not null;

    /// <summary>Returns null if the class needs arguments, or its constructor throws.</summary>
    public static object? TryCreate(Type type)
    {
        if (type.IsAbstract || !(type.IsValueType || HasDefaultConstructor(type)))
        {
            return null;
        }

        try
        {
            return Activator.CreateInstance(type, nonPublic: true);
        }
        catch (TargetInvocationException)
        {
            return null;
        }
    }

    /// <summary>
    /// Whether a member's first object has something that is not stored, and that a new object would lack: a subscriber, a comparer, a private argument, a
    /// reference to its owner, or a view that the owner keeps.
    /// </summary>
    public static bool HasUnstoredParts(object owner, object? part)
    {
        if (!CanBeChanged(part))
        {
            return false;
        }

        var others = ValueLayout.Of(owner.GetType()).Members.Where(static member => !IsStored(member)).Select(member => member.Get(owner));
        return others.Any(other => IsViewOf(other, part)) || HasUnstoredParts(part, depth: 0);
    }

    /// <summary>Whether a reader could fill an object in place.</summary>
    public static bool CanBeChanged([NotNullWhen(true)] object? part) => part is not (null or string or ValueType or Array);

    public static IEnumerable<object?> ValuesOfFields(object value)
    {
        for (var level = value.GetType(); level is not null; level = level.BaseType)
        {
            foreach (var field in level.GetFields(ValueLayout.Declared))
            {
                yield return field.GetValue(value);
            }
        }
    }

    private static bool HasUnstoredParts(object part, int depth)
    {
        if (part is IEnumerable)
        {
            var hasSubscriber = ValuesOfFields(part).Any(static value => value is Delegate);
            var losesComparer = depth > 0 && Comparers.OwnOf(part) is not null;
            return hasSubscriber || losesComparer;
        }

        var layout = ValueLayout.Of(part.GetType());
        if (TypeOrigin.IsLibrary(layout.Type) || depth > MaxDepth)
        {
            return false;
        }

        var blank = TryCreate(layout.Type);
        if (blank is null && !CanBeCreatedFromMembers(layout))
        {
            return true;
        }

        return layout.Members.Any(member => member.Get(part) switch
        {
            _ when ValueMember.IsLock(member.Type) => false,
            Delegate => blank is null || member.Get(blank) is null,
            var value when !IsStored(member) => blank is not null && Differs(value, member.Get(blank), member.Type),
            var value => CanBeChanged(value) && HasUnstoredParts(value, depth + 1),
        });
    }

    private static bool Differs(object? one, object? other, Type type) => new CopyComparison(ComparisonRules.Exact).Compare(one, other, type) is not null;

    private static bool IsStored(ValueMember member) => member is { IsExcluded: false, IsHiddenWithoutId: false };

    private static bool IsViewOf(object? other, object part) => other is IEnumerable and not string && ValuesOfFields(other).Contains(part);

    /// <summary>Newtonsoft.Json takes a marked constructor or the only public one, and finds its arguments by their names.</summary>
    private static bool CanBeCreatedFromMembers(ValueLayout layout)
    {
        if (layout.Type.GetConstructors(ValueLayout.Declared).Any(static each => each.IsDefined(typeof(Newtonsoft.Json.JsonConstructorAttribute))))
        {
            return true;
        }

        return layout.Type.GetConstructors() is [var only] && Array.TrueForAll(only.GetParameters(), IsMember);

        bool IsMember(ParameterInfo parameter) =>
            Array.Exists(layout.Members, member => ValueMember.NameInSource(member.Info).Equals(parameter.Name, StringComparison.OrdinalIgnoreCase));
    }
}
