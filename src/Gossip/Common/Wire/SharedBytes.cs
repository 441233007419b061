using System.Runtime.InteropServices;

namespace Gossip.Wire;

/// <summary>
/// A scope in which this thread's readers take a field with <see cref="FieldAttribute.MayShare"/> as a slice of their source, and not as a copy. Readers get
/// spans, which do not know their array.
/// </summary>
internal readonly ref struct SharedBytes : IDisposable
{
    [ThreadStatic]
    private static Source _current;

    private readonly Source _outer;

    private SharedBytes(Source source)
    {
        _outer = _current;
        _current = source;
    }

    /// <summary>Shares each field. The array must never change, and is needed as long as its fields.</summary>
    public static SharedBytes All(byte[] source) => new(new Source(source, MinBytes: 0));

    /// <summary>Shares only a field that fills seven eighths of its array, because it outlives the rest. The array must never change.</summary>
    public static SharedBytes Largest(ReadOnlyMemory<byte> source) =>
        new(MemoryMarshal.TryGetArray(source, out var segment) && segment.Array is { } array ? new Source(array, array.Length / 8 * 7) : default);

    public static ReadOnlyMemory<byte> Keep(ReadOnlySpan<byte> field)
    {
        var (array, minBytes) = _current;
        return field.Length >= minBytes && array.AsSpan().Overlaps(field, out var offset) ? array.AsMemory(offset, field.Length) : field.ToArray();
    }

    public void Dispose() => _current = _outer;

    private readonly record struct Source(byte[]? Array, int MinBytes);
}
