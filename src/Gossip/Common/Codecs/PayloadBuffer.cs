using System.Buffers;

namespace Gossip.Codecs;

/// <summary>
/// Collects the bytes of one value in arrays of the shared pool, and stops its codec at a limit. Objects that refer to each other can encode to far more
/// than the memory holds.
/// </summary>
internal sealed class PayloadBuffer : IBufferWriter<byte>, IDisposable
{
    private const int FirstSize = 4096;

    /// <summary>The largest array that each thread keeps.</summary>
    private const int MaxKeptSize = 64 << 10;

    [ThreadStatic]
    private static PayloadBuffer? _spare;

    private byte[] _bytes = [];
    private int _count;
    private int _limit;

    private PayloadBuffer()
    {
    }

    /// <summary>Valid until the buffer is disposed.</summary>
    public ReadOnlyMemory<byte> Written => _bytes.AsMemory(0, _count);

    /// <summary>Whether the codec was stopped. It may have wrapped the exception.</summary>
    public bool HasOverflowed { get; private set; }

    /// <summary>Takes the thread's buffer until its disposal. A codec that creates a nested payload meanwhile gets another one.</summary>
    public static PayloadBuffer Rent(int limit = int.MaxValue)
    {
        var buffer = _spare ?? new();
        _spare = null;
        buffer._count = 0;
        buffer._limit = limit;
        buffer.HasOverflowed = false;
        return buffer;
    }

    public void Clear() => _count = 0;

    public void Advance(int count)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(count);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(count, _bytes.Length - _count);
        _count += count;
    }

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _bytes.AsMemory(_count);
    }

    public Span<byte> GetSpan(int sizeHint = 0)
    {
        Reserve(sizeHint);
        return _bytes.AsSpan(_count);
    }

    public void Dispose()
    {
        if (_bytes.Length > MaxKeptSize)
        {
            ArrayPool<byte>.Shared.Return(_bytes);
            _bytes = [];
        }

        _spare = this;
    }

    /// <summary>A hint can be several times what is then written, so only written bytes count towards the limit.</summary>
    private void Reserve(int sizeHint)
    {
        var needed = checked(_count + Math.Max(sizeHint, 1));
        if (needed <= _bytes.Length)
        {
            return;
        }

        if (_count > _limit)
        {
            HasOverflowed = true;
            throw new InvalidOperationException("The value exceeds its limit.");
        }

        var larger = ArrayPool<byte>.Shared.Rent(Math.Max(needed, (int)Math.Clamp(2L * _bytes.Length, FirstSize, Array.MaxLength)));
        Written.CopyTo(larger);
        ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = larger;
    }
}
