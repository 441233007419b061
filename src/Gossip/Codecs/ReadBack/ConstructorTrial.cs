using System.Reflection;

namespace Gossip.Codecs;

/// <summary>
/// Finds out whether a constructor keeps its arguments, which no declaration shows. It is tried once with each argument that is not the default. Thread-safe.
/// </summary>
/// <param name="constructor">The constructor, if it is known.</param>
/// <param name="parameters">For each parameter, the getter of its member.</param>
/// <param name="untried">Those of the getters that need the trial.</param>
internal sealed class ConstructorTrial(ConstructorInfo? constructor, Func<object, object?>[] parameters, Func<object, object?>[] untried)
{
    private volatile Func<object, object?>[] _untried = untried;
    private volatile bool _hasFailed;

    public bool HasPassed => _untried is [] && !_hasFailed;

    public static bool RefusesDefaults(ConstructorInfo constructor)
    {
        try
        {
            constructor.Invoke(new object?[constructor.GetParameters().Length]);
            return false;
        }
        catch (TargetInvocationException)
        {
            return true;
        }
    }

    public bool KeepsArguments(object value)
    {
        foreach (var getter in _untried)
        {
            if (!_hasFailed && !IsDefault(getter(value)))
            {
                Try(value);
                break;
            }
        }

        return !_hasFailed;
    }

    private static bool IsDefault(object? part) => part is "" || ValueLayout.IsDefault(part);

    private static bool IsSame(object? one, object? other) => one is ValueType or string ? one.Equals(other) : one == other;

    private void Try(object value)
    {
        var getters = _untried;
        var twin = constructor?.Invoke([.. parameters.Select(getter => getter(value))]);
        if (twin is null || !getters.All(getter => IsSame(getter(value), getter(twin))))
        {
            _hasFailed = true;
        }

        _untried = Array.FindAll(getters, getter => IsDefault(getter(value)));
    }
}
