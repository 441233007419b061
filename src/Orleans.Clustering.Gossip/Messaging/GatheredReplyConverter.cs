using Gossip;

namespace Orleans.Clustering.Gossip;

/// <summary>Lets grains take and return the results of <c>RequestEachAsync</c>.</summary>
[RegisterConverter]
internal sealed class GatheredReplyConverter<T> : IConverter<GatheredReply<T>, GatheredReplyData<T>>
{
    public GatheredReply<T> ConvertFromSurrogate(in GatheredReplyData<T> surrogate) => surrogate.Error is { } error
        ? new(surrogate.Target, error as GossipException ?? new RemoteHandlerException(surrogate.Target, $"{error.GetType()}", error.Message))
        : new(surrogate.Target, surrogate.Reply!);

    public GatheredReplyData<T> ConvertToSurrogate(in GatheredReply<T> value) => new(value.Target, value.Succeeded ? value.Reply : default, value.Error);
}

[GenerateSerializer, Alias("gossip.GatheredReply`1")]
internal record struct GatheredReplyData<T>(NodeInstance Target, T? Reply, [property: Immutable] Exception? Error);
