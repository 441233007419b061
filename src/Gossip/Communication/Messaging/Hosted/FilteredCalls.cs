using Microsoft.Extensions.Logging;

namespace Gossip.Messaging;

/// <summary>
/// Each of <see cref="OutboundCalls"/> inside the host's outgoing filters. Its closures are thus allocated only where there are such filters.
/// </summary>
internal sealed class FilteredCalls(OutboundCalls calls, ILogger logger)
{
    private readonly FilteredPosts _posts = new(calls, logger);

    public ValueTask<SendResult> SendAsync(FilteredMessage message, Target target, int type, SendOptions? options, CancellationToken token)
    {
        ArgumentNullException.ThrowIfNull(target);
        return message.SendAsync(payload => calls.SendCoreAsync(target, type, payload, options, token), token);
    }

    public Task<TReply> RequestAsync<TReply>(
        FilteredMessage message, Target target, int type, Func<MessagePayload, TReply> decode, RequestOptions? options, CancellationToken token) =>
        message.SendAsync(async payload => decode(await calls.RequestAnyAsync(target, type, payload, options, token).ConfigureAwait(false)), token).AsTask();

    public IAsyncEnumerable<GatheredReply<TReply>> GatherAsync<TReply>(
        FilteredMessage message, Target target, int type, Func<MessagePayload, TReply> decode, RequestOptions? options, CancellationToken token) =>
        message.GatherAsync((payload, end) => calls.GatherAsync(target, type, payload, decode, options, end), token);

    public bool TryPost(FilteredMessage message, NodeId to, int type) => _posts.TryPost(message, to, type);
}
