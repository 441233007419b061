namespace Gossip.Codecs;

/// <summary>Reads the bytes of a value back, and compares the result. A member that another thread changes meanwhile may differ.</summary>
/// <param name="type">The declared type of the value.</param>
/// <param name="rules">What must be equal.</param>
/// <param name="read">Reads bytes.</param>
/// <param name="write">Writes the value again.</param>
internal sealed class RoundTripCheck(Type type, ComparisonRules rules, Func<ReadOnlyMemory<byte>, object?> read, Func<ReadOnlyMemory<byte>> write)
{
    /// <summary>A member can change back between two looks, as the length of a queue does. So a concurrent collection gets this many.</summary>
    private const int MaxLooks = 16;

    /// <summary>The members that are known to change. Null stands for a value that is itself a collection.</summary>
    private readonly HashSet<ValueMember?> _changing = [];

    /// <summary>The classes and structures that the value has.</summary>
    public HashSet<ValueLayout> Layouts { get; } = [];

    private bool HasConcurrentCollection => Layouts.Any(static layout => layout.Type.Namespace == "System.Collections.Concurrent");

    /// <summary>Says why the bytes do not keep the value, or returns null. A reader runs code of the application, which may throw anything.</summary>
    public PayloadException? Validate(object? value, ReadOnlyMemory<byte> written, Func<Difference, string> describe)
    {
        try
        {
            return FindDifference(value, written) is { } difference ? new(describe(difference)) : null;
        }
        catch (Exception e)
        {
            return new($"This value of {TypeNames.InSource(type)} could not be read back: {CauseOf(e)}", e);
        }
    }

    private static string CauseOf(Exception error) =>
        error.InnerException is { } inner && !error.Message.Contains(inner.Message, StringComparison.Ordinal)
            ? $"{error.Message} {inner.Message}"
            : error.Message;

    private Difference? FindDifference(object? value, ReadOnlyMemory<byte> written)
    {
        var copy = read(written);
        var difference = new CopyComparison(rules) { Layouts = Layouts }.Compare(value, copy, type);
        for (var look = 0; difference is { Change: not Change.Comparer } && look < MaxLooks; look++)
        {
            if (!FindChanges(copy, written) && !HasConcurrentCollection)
            {
                break;
            }

            difference = Compare(value, copy, _changing.Contains);
        }

        return difference;
    }

    /// <summary>Writes the value again, and returns whether further members have changed since.</summary>
    private bool FindChanges(object? copy, ReadOnlyMemory<byte> written)
    {
        var later = write();
        if (later.Span.SequenceEqual(written.Span))
        {
            return false;
        }

        // What differs between two readings of the same bytes comes from the reader, such as a new id.
        var known = _changing.Count;
        _changing.UnionWith(FindAll(copy, read(later)).Except(FindAll(copy, read(written))));
        return _changing.Count > known;
    }

    private HashSet<ValueMember?> FindAll(object? one, object? other)
    {
        HashSet<ValueMember?> differing = [];
        Compare(one, other, member =>
        {
            differing.Add(member);
            return true;
        });
        return differing;
    }

    private Difference? Compare(object? one, object? other, Predicate<ValueMember?> excuses)
    {
        var difference = new CopyComparison(rules) { Layouts = Layouts, Excuses = excuses }.Compare(one, other, type);
        return difference is { Path: [] } && excuses(null) ? null : difference;
    }
}
