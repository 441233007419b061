using System.Reflection;

namespace Gossip.Codecs;

/// <summary>Tells a cache from data: the getters of a copy give the field the value's content again. They run on a further copy, which is dropped.</summary>
internal static class CacheFieldDetector
{
    /// <summary>Whether a field differs only because a getter has run on one of the two objects.</summary>
    /// <param name="member">The field.</param>
    /// <param name="content">What it holds in the value.</param>
    /// <param name="copy">The copy of the value.</param>
    /// <param name="isCopy">Compares two contents.</param>
    public static bool Explains(ValueMember member, object? content, object copy, Func<object?, object?, bool> isCopy)
    {
        if (member is { IsDirect: true } or { Field: null })
        {
            return false;
        }

        var filled = Filled(member, ShallowCopy.Of(copy));
        if (isCopy(content, member.Get(filled)))
        {
            return true;
        }

        return ValueLayout.IsDefault(content) && StandsForUnset(member, filled, isCopy);
    }

    /// <summary>Whether an object looks the same after its field was unset: a getter fills it again, or shows that content in its place.</summary>
    private static bool StandsForUnset(ValueMember member, object filled, Func<object?, object?, bool> isCopy)
    {
        var unset = ShallowCopy.Of(filled);
        member.Field!.SetValue(unset, null);
        Filled(member, unset);
        if (isCopy(member.Get(filled), member.Get(unset)))
        {
            return true;
        }

        var getter = Array.Find(member.Fillers, filler => filler.Name == member.Property?.GetMethod?.Name);
        if (getter is null || !TryInvoke(getter, filled, out var shown))
        {
            return false;
        }

        return TryInvoke(getter, unset, out var fallback) && isCopy(shown, fallback);
    }

    private static object Filled(ValueMember member, object owner)
    {
        Array.ForEach(member.Fillers, filler => TryInvoke(filler, owner, out _));
        return owner;
    }

    private static bool TryInvoke(MethodInfo getter, object owner, out object? result)
    {
        try
        {
            result = getter.Invoke(owner, null);
            return true;
        }
        catch (TargetInvocationException)
        {
            result = null; // a getter may refuse in some states
            return false;
        }
    }
}
