using System.Text;
using Gossip.Transport;

namespace Gossip.Messaging;

/// <summary>The header with the caller's context. It has a limit of its own, so it takes no room from the application's headers.</summary>
internal static class ContextHeader
{
    public const string Key = "orleans.request-context";

    /// <summary>The longest value. As Base64, it holds 96 KiB.</summary>
    public const int MaxValueBytes = FrameFormat.ContextRoom;

    private static readonly byte[] EncodedKey = Encoding.UTF8.GetBytes(Key);

    public static Dictionary<string, string> Alone(string value) => new(capacity: 1, StringComparer.Ordinal) { [Key] = value };

    public static Dictionary<string, string> AddTo(IReadOnlyDictionary<string, string>? headers, KeyValuePair<string, string> context) =>
        headers is null ? Alone(context.Value) : new(headers, StringComparer.Ordinal) { [context.Key] = context.Value };

    public static bool IsKey(ReadOnlySpan<byte> key) => key.SequenceEqual(EncodedKey);

    /// <summary>Gets the bytes of the key and the value, or 0 if the headers have no context.</summary>
    public static int SizeIn(IReadOnlyDictionary<string, string>? headers) =>
        headers is { Count: > 0 } && headers.TryGetValue(Key, out var value) ? Key.Length + Encoding.UTF8.GetByteCount(value) : 0;
}
