using Gossip;

namespace Orleans.Clustering.Gossip;

/// <summary>Carries the <see cref="RequestContext"/> in a header: its dictionary, written by Orleans' serializer, as Base64.</summary>
/// <remarks>A value that Orleans cannot write or read fails the message, as it fails a grain call.</remarks>
internal sealed class RequestContextHeader(OrleansCodec codec)
{
    private const string SenderKey = "gossip.sender";

    /// <summary>How each header begins that has only a sender. The encoded dictionary has its count and its first key before the first value.</summary>
    private string SenderOnlyPrefix
    {
        get
        {
            if (field is null)
            {
                var one = EncodeSender(GrainId.Create("a", "a"));
                field = one[..one.AsSpan().CommonPrefixLength(EncodeSender(GrainId.Create("other", "other")))];
            }

            return field;
        }
    }

    /// <summary>Gets the grain that has sent a message whose context was restored. Null for any other sender.</summary>
    public static GrainId? SenderOf(MessageContext message) => message.HostSender switch
    {
        GrainId sender => sender,
        EncodedSender encoded => encoded.Decode(),
        _ => null,
    };

    public KeyValuePair<string, string>? Capture()
    {
        var sender = SendingGrain.Current;
        var entries = RequestContext.Entries;
        if (!entries.Any(static entry => IsOfApplication(entry.Key)))
        {
            return sender is null ? null : new(IMessageHost.ContextKey, sender.Header ??= EncodeSender(sender.Id));
        }

        var values = new Dictionary<string, object>(entries.Where(static entry => IsOfApplication(entry.Key)), comparer: null);
        if (sender is not null)
        {
            values[SenderKey] = sender.Id;
        }

        return new(IMessageHost.ContextKey, Encode(values));
    }

    public void Restore(MessageContext message)
    {
        RequestContext.Clear(); // unlike the import of nothing, it allocates no execution context
        SendingGrain.Enter(null);
        if (!message.Headers.TryGetValue(IMessageHost.ContextKey, out var sent))
        {
            return;
        }

        if (sent.StartsWith(SenderOnlyPrefix, StringComparison.Ordinal))
        {
            message.HostSender = new EncodedSender(this, sent);
            return;
        }

        var values = Decode(sent);
        values.Remove(SenderKey, out var sender);
        message.HostSender = sender;
        RequestContextExtensions.Import(values);
    }

    /// <summary>A message has its own field for the hops. A sender is in the context only if a silo of 0.14 has passed it on.</summary>
    private static bool IsOfApplication(string key) => key is not (HopCountContext.Key or SenderKey);

    private string EncodeSender(GrainId sender) => Encode(new(comparer: null) { [SenderKey] = sender });

    private string Encode(Dictionary<string, object> values)
    {
        try
        {
            return Convert.ToBase64String(MessagePayload.From(values, codec).Encoded.Span);
        }
        catch (PayloadException e)
        {
            throw Explain("write", e);
        }
    }

    private Dictionary<string, object> Decode(string header)
    {
        try
        {
            return codec.Decode<Dictionary<string, object>>(Convert.FromBase64String(header), contract: null);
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

    /// <summary>Few filters ask for the sender, and decoding it would add a fifth to the cost of a small message.</summary>
    private sealed class EncodedSender(RequestContextHeader format, string header)
    {
        public GrainId? Decode() => format.Decode(header)[SenderKey] as GrainId?;
    }
}
