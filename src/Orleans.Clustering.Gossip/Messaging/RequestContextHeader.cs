using Gossip;

namespace Orleans.Clustering.Gossip;

/// <summary>Carries the <see cref="RequestContext"/> in a header: its dictionary, written by Orleans' serializer, as Base64.</summary>
/// <remarks>A value that Orleans cannot write or read fails the message, as it fails a grain call.</remarks>
internal sealed class RequestContextHeader(OrleansCodec codec)
{
    private const string SenderKey = "gossip.sender";

    /// <summary>Names the grain that sends. Call it in an async method, whose end undoes it.</summary>
    public static void SetSender(GrainId? sender)
    {
        if (sender is { } grain && !grain.IsClient())
        {
            RequestContext.Set(SenderKey, grain);
        }
        else
        {
            RequestContext.Remove(SenderKey);
        }
    }

    public KeyValuePair<string, string>? Capture()
    {
        var entries = RequestContext.Entries;
        if (!entries.Any(static entry => entry.Key != HopCountContext.Key)) // a message has its own field for the hops
        {
            return null;
        }

        try
        {
            var values = new Dictionary<string, object>(entries, comparer: null);
            values.Remove(HopCountContext.Key);
            return new(IMessageHost.ContextKey, Convert.ToBase64String(MessagePayload.From(values, codec).Encoded.Span));
        }
        catch (PayloadException e)
        {
            throw Explain("write", e);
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
            var values = codec.Decode<Dictionary<string, object>>(Convert.FromBase64String(sent), contract: null);
            values.Remove(SenderKey, out var sender);
            message.HostSender = sender;
            RequestContextExtensions.Import(values);
        }
        catch (Exception e) when (e is PayloadException or FormatException)
        {
            throw Explain("read", e);
        }
    }

    private static PayloadException Explain(string action, Exception error) => new(
        $"Orleans cannot {action} the message's RequestContext. Mark the type of each value with [GenerateSerializer], and reference it in both programs. "
            + (error.InnerException ?? error).Message,
        error);
}
