using System.Buffers.Text;
using System.Text;
using System.Text.Unicode;
using Gossip.Transport;

namespace Gossip.Messaging;

/// <summary>The limits of messages. They are checked before sending, and again before anything received is stored.</summary>
internal static class MessageLimits
{
    public const int MaxFrameSize = FrameFormat.MaxSize;

    public const int MaxPayloadSize = FrameFormat.MaxPayloadSize;
    public const int MaxHeaders = 32;
    public const int MaxHeaderBytes = 4 << 10;
    public const int MaxErrorBytes = 2 << 10;
    public const int MaxErrorTypeBytes = 256;

    public const int DefaultConcurrency = 256;
    public const int MinHandlerThreads = 8;
    public const int DefaultQueue = 1024;
    public const long DefaultHandlerBytes = 64L << 20;
    public const int DefaultMaxMessage = 32 << 20;
    public const int MaxMessageBytesLimit = 1 << 30;
    public const int DefaultPending = 65536;
    public const int DefaultRelayBytes = 8 << 20;

    /// <summary>The payload size in bytes up to which compression costs more time and bytes than it saves.</summary>
    public const int DefaultCompressAbove = 1024;
    public const int MinCompressAbove = 64;
    public const int MinInflated = 1024;

    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromSeconds(5);
    public static readonly TimeSpan MaxTimeout = TimeSpan.FromHours(1);

    /// <summary>The shortest broadcast window. A shorter one would leave too few rounds of gossip to repair a lost broadcast.</summary>
    public static readonly TimeSpan MinBroadcastWindow = TimeSpan.FromSeconds(1);
    public static readonly TimeSpan MaxBroadcastWindow = TimeSpan.FromMinutes(10);

    public static void Check(in MessagePayload payload, IReadOnlyDictionary<string, string>? headers, TimeSpan timeout, SizeLimit? limit = null)
    {
        CheckPayload(payload, limit);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeout, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(timeout, MaxTimeout);
        if (headers is not null)
        {
            CheckHeadersAndContext(headers);
        }
    }

    /// <summary>Copies the headers of a reply, which are read later under the lock of a lane.</summary>
    public static IReadOnlyDictionary<string, string> CheckedCopy(IReadOnlyDictionary<string, string>? headers)
    {
        var copy = headers is null ? EmptyHeaders : new Dictionary<string, string>(headers, StringComparer.Ordinal).AsReadOnly();
        CheckHeaders(copy);
        return copy;
    }

    /// <summary>Checks the headers of a reply, which have no room for a context.</summary>
    private static void CheckHeaders(IReadOnlyDictionary<string, string>? headers) => CheckHeaders(headers?.Count ?? 0, HeaderBytes(headers));

    private static void CheckHeadersAndContext(IReadOnlyDictionary<string, string> headers)
    {
        var contextBytes = ContextHeader.SizeIn(headers);
        if (contextBytes == 0)
        {
            CheckHeaders(headers);
            return;
        }

        var valueBytes = contextBytes - ContextHeader.Key.Length;
        if (valueBytes > ContextHeader.MaxValueBytes)
        {
            throw new MessageTooLargeException($"The RequestContext has {Base64.GetMaxDecodedFromUtf8Length(valueBytes)} bytes. "
                + $"The limit is {Base64.GetMaxDecodedFromUtf8Length(ContextHeader.MaxValueBytes)} bytes. Move large values into the message.");
        }

        CheckHeaders(headers.Count - 1, HeaderBytes(headers) - contextBytes);
    }

    private static void CheckHeaders(int count, int size)
    {
        if (count > MaxHeaders)
        {
            throw new MessageTooLargeException($"The message has {count} headers. Send at most {MaxHeaders}.");
        }

        if (size > MaxHeaderBytes)
        {
            throw new MessageTooLargeException($"The headers have {size} bytes. The limit is {MaxHeaderBytes} bytes. Move the rest into the payload.");
        }
    }

    /// <summary>
    /// Throws if a payload exceeds <paramref name="limit"/>. If that parameter is null, as for a best-effort message, the payload must fit in one frame.
    /// </summary>
    public static void CheckPayload(in MessagePayload payload, SizeLimit? limit = null)
    {
        var size = BundleFormat.SizeOf(payload);
        if (size > (limit?.Bytes ?? MaxPayloadSize))
        {
            throw new MessageTooLargeException(limit is null
                ? $"The payload has {size} bytes. At most {MaxPayloadSize} are allowed for best-effort messages and publications. "
                    + "Send it reliably to members or as a request, or use a stream."
                : $"The payload has {size} bytes, but {limit}. Raise that option on all nodes, or use a stream.");
        }
    }

    public static int HeaderBytes(IReadOnlyDictionary<string, string>? headers)
    {
        if (headers is null)
        {
            return 0;
        }

        var size = 0L;
        foreach (var (key, value) in headers)
        {
            size += Encoding.UTF8.GetByteCount(key) + Encoding.UTF8.GetByteCount(value);
        }

        return (int)Math.Min(size, int.MaxValue);
    }

    public static IReadOnlyDictionary<string, string> EmptyHeaders { get; } =
        System.Collections.ObjectModel.ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Shortens text to at most <paramref name="maxBytes"/> bytes of UTF-8, without splitting a character.</summary>
    public static string Truncate(string text, int maxBytes)
    {
        if (text.Length <= maxBytes / 3) // a UTF-16 unit takes at most three bytes
        {
            return text;
        }

        Utf8.FromUtf16(text, stackalloc byte[maxBytes], out var length, out _); // stops before the first character that does not fit
        return text[..length];
    }
}
