using Gossip;

namespace Orleans.Clustering.Gossip;

/// <summary>Carries the <see cref="RequestContext"/> in a header: its dictionary, written by Orleans' serializer, as Base64.</summary>
internal static class RequestContextHeader
{
    private const string Advice = "Give the types of its values [GenerateSerializer], and reference them in both programs.";

    public static KeyValuePair<string, string>? Capture(OrleansCodec codec)
    {
        var entries = RequestContext.Entries;
        if (!entries.Any())
        {
            return null;
        }

        try
        {
            var values = new Dictionary<string, object>(entries, comparer: null);
            return new(IMessageHost.ContextKey, Convert.ToBase64String(MessagePayload.From(values, codec).Encoded.Span));
        }
        catch (PayloadException e)
        {
            throw new PayloadException($"The RequestContext cannot be sent. {Advice} {e.Message}", e);
        }
    }

    public static void Restore(MessageContext message, OrleansCodec codec)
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
            throw new PayloadException($"The sender's RequestContext cannot be read. {Advice} {e.Message}", e);
        }
    }
}
