using Microsoft.Extensions.Logging;

namespace Gossip.Caching;

/// <summary>Keys can hold personal data, so no message contains one.</summary>
internal static partial class HybridLog
{
    [LoggerMessage(902, LogLevel.Warning, "HybridCache returns a computed value, and does not store it.")]
    public static partial void NotCached(this ILogger logger, Exception error);

    [LoggerMessage(903, LogLevel.Error,
        "HybridCache ignores a key that is blank, has a control character or is longer than {Limit}. Change the key, or raise MaximumKeyLength.")]
    public static partial void InvalidKey(this ILogger logger, int limit);

    [LoggerMessage(904, LogLevel.Error,
        "HybridCache does not share a {Type} of {Size} bytes, because the limit is {Limit}. Cache less, or raise MaximumPayloadBytes up to 4 MiB.")]
    public static partial void NotShared(this ILogger logger, Type type, int size, long limit);

    [LoggerMessage(905, LogLevel.Error, "HybridCache cannot serialize a {Type}. Change the type, or add a serializer with AddHybridCache().AddSerializer.")]
    public static partial void NotSerialized(this ILogger logger, Type type, Exception error);

    [LoggerMessage(906, LogLevel.Error, "HybridCache cannot deserialize a {Type}. Check its serializer, and use another key if the type has changed.")]
    public static partial void NotDeserialized(this ILogger logger, Type type, Exception error);
}
