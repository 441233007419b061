using System.Buffers;
using System.Globalization;
using System.Text;
using Newtonsoft.Json;

namespace Orleans.Clustering.Gossip;

/// <summary>Lends Newtonsoft.Json its buffers.</summary>
internal sealed class CharPool : IArrayPool<char>
{
    /// <summary>The pool keeps an array of each size for each thread, so those of a few large states would take tens of megabytes.</summary>
    private const int MaxKept = 128 * 1024;

    public static CharPool Shared { get; } = new();

    public char[] Rent(int minimumLength) => ArrayPool<char>.Shared.Rent(minimumLength);

    public void Return(char[]? array)
    {
        if (array is { Length: <= MaxKept })
        {
            ArrayPool<char>.Shared.Return(array);
        }
    }
}

/// <summary>Collects text in a rented array.</summary>
internal sealed class PooledTextWriter() : TextWriter(CultureInfo.InvariantCulture)
{
    private char[] _text = CharPool.Shared.Rent(4096);
    private int _length;

    public override Encoding Encoding => Encoding.Unicode;

    public byte[] ToUtf8() => Encoding.UTF8.GetBytes(_text, 0, _length);

    public override void Write(char value)
    {
        EnsureRoom(1);
        _text[_length++] = value;
    }

    public override void Write(string? value) => Write(value.AsSpan());

    public override void Write(char[] buffer, int index, int count) => Write(buffer.AsSpan(index, count));

    public override void Write(ReadOnlySpan<char> buffer)
    {
        EnsureRoom(buffer.Length);
        buffer.CopyTo(_text.AsSpan(_length));
        _length += buffer.Length;
    }

    protected override void Dispose(bool disposing)
    {
        CharPool.Shared.Return(Interlocked.Exchange(ref _text, []));
        base.Dispose(disposing);
    }

    private void EnsureRoom(int count)
    {
        if (_length + count > _text.Length)
        {
            Grow(2 * (_length + count));
        }
    }

    private void Grow(int size)
    {
        var larger = CharPool.Shared.Rent(size);
        _text.AsSpan(0, _length).CopyTo(larger);
        CharPool.Shared.Return(_text);
        _text = larger;
    }
}

/// <summary>Decodes UTF-8 into a rented array.</summary>
internal sealed class PooledTextReader : TextReader
{
    private readonly int _length;
    private char[] _text;
    private int _position;

    public PooledTextReader(ReadOnlySpan<byte> utf8)
    {
        _text = CharPool.Shared.Rent(utf8.Length);
        _length = Encoding.UTF8.GetChars(utf8, _text);
    }

    public override int Read(char[] buffer, int index, int count)
    {
        var taken = Math.Min(count, _length - _position);
        Array.Copy(_text, _position, buffer, index, taken);
        _position += taken;
        return taken;
    }

    protected override void Dispose(bool disposing)
    {
        CharPool.Shared.Return(Interlocked.Exchange(ref _text, []));
        base.Dispose(disposing);
    }
}
