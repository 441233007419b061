using System.Collections.Concurrent;
using System.Reflection;

namespace Gossip.Codecs;

/// <summary>What the declaration of a type proves. By default it proves nothing.</summary>
internal sealed record RoundTripProof(ValueLayout Layout)
{
    /// <summary>For a collection: whether a reader builds an equal one from equal items.</summary>
    public Predicate<object>? HasOnlyItems { get; init; }

    /// <summary>For an object whose whole state is written and read as it is: the members whose values must be looked at.</summary>
    public ValueMember[]? Open { get; init; }

    /// <summary>Whether each value that was written has exactly this type.</summary>
    public bool IsFinal { get; init; }

    public bool IsProven => this is { Open: [], IsFinal: true };
}

/// <summary>
/// Recognizes the values that need no reading back, because no code of the application would see them: numbers, texts and times, objects whose constructor
/// and setters only store what they get, and the collections of .NET with such items and simple keys. Thread-safe.
/// </summary>
/// <param name="examine">Gets the shape of a type that is not nullable.</param>
internal sealed class RoundTripExemption(Func<Type, RoundTripProof> examine)
{
    /// <summary>Less than half of what a reader of JSON allows, which needs two levels for a list. It also ends a cycle.</summary>
    private const int MaxDepth = 24;

    private readonly ConcurrentDictionary<Type, RoundTripProof> _shapes = new();

    public bool IsPlain<T>(T value, Type declared)
    {
        try
        {
            var shape = ShapeOf(declared);
            return shape.IsProven || HasPlainParts(value, shape, depth: 0);
        }
        catch (Exception e) when (e is TargetInvocationException or InvalidOperationException or NotSupportedException or PayloadException)
        {
            return false; // the reader meets the same, and names it
        }
    }

    private bool HasPlainParts(object? value, RoundTripProof declared, int depth) => declared switch
    {
        _ when value is null => true,
        _ when depth > MaxDepth => false,
        { HasOnlyItems: { } hasOnlyItems } => hasOnlyItems(value) && HasPlainItems(value, ShapeOf(declared.Layout.Element), depth + 1),
        { Open: { } open } => value.GetType() == declared.Layout.Type && HasPlainMembers(value, open, depth + 1),
        _ => false,
    };

    private bool HasPlainMembers(object value, ValueMember[] members, int depth)
    {
        foreach (var member in members)
        {
            if (ShapeOf(member.Type) is { IsProven: false } shape && !HasPlainParts(member.Get(value), shape, depth))
            {
                return false;
            }
        }

        return true;
    }

    private bool HasPlainItems(object collection, RoundTripProof element, int depth)
    {
        if (element.IsProven)
        {
            return true;
        }

        foreach (var item in ValueLayout.ItemsOf(collection))
        {
            if (!HasPlainParts(item, element, depth))
            {
                return false;
            }
        }

        return true;
    }

    private RoundTripProof ShapeOf(Type type) => _shapes.GetOrAdd(type, static (type, examine) => examine(ValueLayout.WithoutNullable(type)), examine);
}
