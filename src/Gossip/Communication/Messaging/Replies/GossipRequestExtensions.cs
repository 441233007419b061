using Gossip.Messaging;

namespace Gossip;

/// <summary>Sends requests that name their reply. These methods call the interface with the request's own type, so they also work on a mock.</summary>
public static class GossipRequestExtensions
{
    /// <summary>Sends a request to one member of a target, and waits for the reply. If several members match, one is chosen at random.</summary>
    /// <inheritdoc cref="IGossipMessaging.RequestAsync{TRequest, TReply}(Target, TRequest, RequestOptions?, CancellationToken)"/>
    public static Task<TReply> RequestAsync<TReply>(
        this IGossipMessaging messages,
        Target target,
        IGossipRequest<TReply> request,
        RequestOptions? options = null,
        CancellationToken cancellationToken = default) =>
        RequestCaller.Of(request).RequestAsync(messages, target, request, options, cancellationToken);

    /// <inheritdoc cref="RequestAsync{TReply}(IGossipMessaging, Target, IGossipRequest{TReply}, RequestOptions?, CancellationToken)"/>
    public static Task<TReply> RequestAsync<TReply>(
        this IGossipMessaging messages, Target target, IGossipRequest<TReply> request, CancellationToken cancellationToken) =>
        messages.RequestAsync(target, request, options: null, cancellationToken);

    /// <summary>Sends a request to all members of a target, and returns each reply or error as it arrives.</summary>
    /// <inheritdoc cref="IGossipMessaging.RequestEachAsync{TRequest, TReply}(Target, TRequest, RequestOptions?, CancellationToken)"/>
    public static IAsyncEnumerable<GatheredReply<TReply>> RequestEachAsync<TReply>(
        this IGossipMessaging messages,
        Target target,
        IGossipRequest<TReply> request,
        RequestOptions? options = null,
        CancellationToken cancellationToken = default) =>
        RequestCaller.Of(request).RequestEachAsync(messages, target, request, options, cancellationToken);

    /// <inheritdoc cref="RequestEachAsync{TReply}(IGossipMessaging, Target, IGossipRequest{TReply}, RequestOptions?, CancellationToken)"/>
    public static IAsyncEnumerable<GatheredReply<TReply>> RequestEachAsync<TReply>(
        this IGossipMessaging messages, Target target, IGossipRequest<TReply> request, CancellationToken cancellationToken) =>
        messages.RequestEachAsync(target, request, options: null, cancellationToken);
}
