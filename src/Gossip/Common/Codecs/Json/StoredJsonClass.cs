using System.Buffers;
using System.Text;

namespace Gossip.Codecs;

/// <summary>The <see cref="StoredClass"/> of an object that is stored as JSON. No name of a class needs escaping.</summary>
internal static class StoredJsonClass
{
    private static ReadOnlySpan<byte> Start => "{\"$class\":\""u8;

    /// <summary>Puts the name into the JSON of an object that has members.</summary>
    public static void Add(PayloadBuffer json, Type type)
    {
        if (json.Written.Span is [(byte)'{', (byte)'"', not (byte)'$', ..] && ApplicationTypes.IsClass(type) && !ValueLayout.Of(type).IsCollection)
        {
            byte[] named = [.. Start, .. Encoding.UTF8.GetBytes($"{TypeNames.OfClass(type)}\","), .. json.Written.Span[1..]];
            json.Clear();
            json.Write(named);
        }
    }

    /// <summary>Takes the name out of a payload. Returns null if that has none.</summary>
    public static string? Remove(ref MessagePayload payload)
    {
        var json = payload.Encoded.Span;
        if (payload.Kind != PayloadKind.Json || !json.StartsWith(Start) || json[Start.Length..].IndexOf("\","u8) is not (> 0 and var length))
        {
            return null;
        }

        payload = new(PayloadKind.Json, (byte[])[(byte)'{', .. json[(Start.Length + length + 2)..]]);
        return Encoding.UTF8.GetString(json.Slice(Start.Length, length));
    }
}
