using System.Collections;
using System.Collections.Concurrent;
using System.Reflection;

namespace Gossip.Codecs;

/// <summary>What the declaration of a type proves. By default it proves nothing.</summary>
internal sealed record PlainShape(ValueLayout Layout)
{
    /// <summary>For a collection: whether a reader builds an equal one from equal items.</summary>
    public Predicate<object>? HasOnlyItems { get; init; }

    /// <summary>For an object whose whole state is written and read as it is: the members whose values must be looked at.</summary>
    public ValueMember[]? Open { get; init; }

    /// <summary>Whether each value that was written has exactly this type.</summary>
    public bool IsFinal { get; init; }

    public ConstructorTrial? Constructor { get; init; }

    public bool IsProven => Open is [] && IsFinal && Constructor is null or { HasPassed: true };
}

/// <summary>
/// Recognizes the values that need no reading back: numbers, texts and times, objects whose whole state is in members that are written and read without any
/// code of the application, and the collections of .NET with such items. Thread-safe.
/// </summary>
/// <param name="examine">Gets the shape of a type that is not nullable.</param>
internal sealed class PlainValues(Func<Type, PlainShape> examine)
{
    /// <summary>Less than half of what a reader of JSON allows, which needs two levels for a list. It also ends a cycle.</summary>
    private const int MaxDepth = 24;

    private readonly ConcurrentDictionary<Type, PlainShape> _shapes = new();

    public bool IsPlain<T>(T value, Type declared)
    {
        try
        {
            var shape = ShapeOf(declared);
            return shape.IsProven || value is null || HasPlainParts(value, shape, depth: 0);
        }
        catch (Exception e) when (e is TargetInvocationException or InvalidOperationException or NotSupportedException or PayloadException)
        {
            return false; // the reader meets the same, and names it
        }
    }

    private bool HasPlainParts(object value, PlainShape declared, int depth)
    {
        if (depth > MaxDepth)
        {
            return false;
        }

        if (declared.HasOnlyItems is { } hasOnlyItems)
        {
            return hasOnlyItems(value) && HasPlainItems((IEnumerable)value, ShapeOf(declared.Layout.Element), depth + 1);
        }

        if (declared.Open is null || value.GetType() != declared.Layout.Type || declared.Constructor?.KeepsArguments(value) == false)
        {
            return false;
        }

        foreach (var member in declared.Open)
        {
            if (ShapeOf(member.Type) is { IsProven: false } shape && member.Get(value) is { } part && !HasPlainParts(part, shape, depth + 1))
            {
                return false;
            }
        }

        return true;
    }

    private bool HasPlainItems(IEnumerable items, PlainShape element, int depth)
    {
        if (element.IsProven)
        {
            return true;
        }

        foreach (var item in ValueLayout.ItemsOf(items))
        {
            if (item is not null && !HasPlainParts(item, element, depth))
            {
                return false;
            }
        }

        return true;
    }

    private PlainShape ShapeOf(Type type) => _shapes.GetOrAdd(type, static (type, examine) => examine(Nullable.GetUnderlyingType(type) ?? type), examine);
}
