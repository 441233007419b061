using System.Collections;
using System.Reflection;
using Gossip.Codecs;

namespace Orleans.Clustering.Gossip;

/// <summary>Looks at a new object of a state's class, to learn what its constructor and its initializers give it.</summary>
internal static class Initializers
{
    /// <summary>An initializer's objects can form a cycle.</summary>
    private const int MaxDepth = 4;

    private static readonly MethodInfo CloneMethod = typeof(object).GetMethod(nameof(MemberwiseClone), ValueLayout.Declared)!;

    public static object Clone(object value) => CloneMethod.Invoke(value, null)!;

    /// <summary>Returns null if the class needs arguments, or its constructor throws.</summary>
    public static object? TryCreate(Type type)
    {
        try
        {
            var canBeCreated = type.IsValueType || (!type.IsAbstract && type.GetConstructor(ValueLayout.Declared, []) is not null);
            return canBeCreated ? Activator.CreateInstance(type, nonPublic: true) : null;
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
        var others = ValueLayout.Of(owner.GetType()).Members.Where(static member => !IsStored(member)).Select(member => member.Get(owner));
        return part is not (null or string or ValueType or Array) && (others.Any(other => IsViewOf(other, part)) || HasUnstoredParts(part, depth: 0));
    }

    private static bool HasUnstoredParts(object part, int depth)
    {
        if (part is IEnumerable)
        {
            return ValuesOfFields(part).Any(static value => value is Delegate) || (depth > 0 && Comparers.OwnOf(part) is not null);
        }

        var layout = ValueLayout.Of(part.GetType());
        if (UserCode.IsLibrary(layout.Type) || depth > MaxDepth)
        {
            return false;
        }

        var blank = TryCreate(layout.Type);
        var comparison = new CopyComparison(isConverted: static _ => false);
        return (blank is null && !CanBeCreatedFromMembers(layout)) || layout.Members.Any(member => member.Get(part) switch
        {
            _ when ValueMember.IsLock(member.Type) => false,
            Delegate => blank is null || member.Get(blank) is null,
            var value when !IsStored(member) => blank is not null && comparison.Compare(value, member.Get(blank), member.Type) is not null,
            null or string or ValueType or Array => false,
            var value => HasUnstoredParts(value, depth + 1),
        });
    }

    private static bool IsStored(ValueMember member) => !member.IsExcluded && (member.HasId || !member.IsHidden);

    private static bool IsViewOf(object? other, object part) => other is IEnumerable and not string && ValuesOfFields(other).Contains(part);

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

    /// <summary>Newtonsoft.Json takes a marked constructor or the only public one, and finds its arguments by their names.</summary>
    private static bool CanBeCreatedFromMembers(ValueLayout layout)
    {
        var isMarked = layout.Type.GetConstructors(ValueLayout.Declared).Any(static each => each.IsDefined(typeof(Newtonsoft.Json.JsonConstructorAttribute)));
        return isMarked || (layout.Type.GetConstructors() is [var only] && Array.TrueForAll(only.GetParameters(), IsMember));

        bool IsMember(ParameterInfo parameter) =>
            Array.Exists(layout.Members, member => ValueMember.NameInSource(member.Info).Equals(parameter.Name, StringComparison.OrdinalIgnoreCase));
    }
}
