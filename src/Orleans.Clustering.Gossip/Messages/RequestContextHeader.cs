using Gossip;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>Carries the <see cref="RequestContext"/> in a header: its dictionary, written by Orleans' serializer, as Base64.</summary>
/// <remarks>A value that Orleans cannot write or read fails no message, because released versions have delivered such messages.</remarks>
internal sealed partial class RequestContextHeader(OrleansCodec codec, ILogger<OrleansMessageHost> logger)
{
    private bool _hasWarnedOfWriting;
    private bool _hasWarnedOfReading;

    public KeyValuePair<string, string>? Capture()
    {
        var entries = RequestContext.Entries;
        if (!entries.Any())
        {
            return null;
        }

        try
        {
            return Write(entries);
        }
        catch (PayloadException)
        {
            return Write(entries.Where(CanWrite));
        }
    }

    public void Restore(MessageContext message)
    {
        RequestContext.Clear(); // unlike the import of nothing, it allocates no execution context
        if (!message.Headers.TryGetValue(IMessageHost.ContextKey, out var sent))
        {
            return;
        }

        try
        {
            RequestContextExtensions.Import(codec.Decode<Dictionary<string, object>>(Convert.FromBase64String(sent), contract: null));
        }
        catch (Exception e) when (e is PayloadException or FormatException)
        {
            if (!Interlocked.Exchange(ref _hasWarnedOfReading, true))
            {
                LogLeftOut("their RequestContext, because Orleans cannot read a value", e);
            }
        }
    }

    private KeyValuePair<string, string> Write(IEnumerable<KeyValuePair<string, object>> entries)
    {
        var values = new Dictionary<string, object>(entries, comparer: null);
        return new(IMessageHost.ContextKey, Convert.ToBase64String(MessagePayload.From(values, codec).Encoded.Span));
    }

    private bool CanWrite(KeyValuePair<string, object> entry)
    {
        try
        {
            _ = Write([entry]);
            return true;
        }
        catch (PayloadException e)
        {
            if (!Interlocked.Exchange(ref _hasWarnedOfWriting, true))
            {
                LogLeftOut($"the value '{entry.Key}' of their RequestContext, because Orleans cannot write it", e);
            }

            return false;
        }
    }

    [LoggerMessage(EventId = 30, Level = LogLevel.Warning,
        Message = "Messages lose {Loss}. Mark its type with [GenerateSerializer], and reference it in both programs. This is logged once.")]
    private partial void LogLeftOut(string loss, Exception error);
}
