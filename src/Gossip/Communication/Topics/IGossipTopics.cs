using System.ComponentModel;

namespace Gossip;

/// <summary>
/// Publishes to topics and subscribes to them, without a broker. Each member knows the subscriptions of the others, and sends publications directly
/// to the subscribers. Thread-safe.
/// </summary>
/// <remarks>
/// Subscriptions end when their node stops. They survive lost connections, partitions and restarts of other nodes: a member that lacks the subscriptions
/// fetches them automatically.
/// </remarks>
/// <example>
/// <code>
/// await using var orders = await node.Topics.SubscribeAsync("orders.*.created", (message, token) =&gt; Bill(message.Topic, message.ReadText()));
/// await other.Topics.PublishAsync("orders.eu.created", "tea");
/// </code>
/// </example>
public interface IGossipTopics
{
    /// <summary>
    /// Subscribes to all topics that match a pattern. The task completes when every other alive member has confirmed the subscription. From then on, those
    /// members and this node send their matching publications to the subscription. Within a queue group, each publication goes to only one of the
    /// subscriptions.
    /// </summary>
    /// <remarks>
    /// Members that join later learn of the subscription automatically. On a client (<see cref="GossipOptions.Client"/>), one member subscribes on
    /// the client's behalf and forwards the publications. If that member fails, the client switches to another member, and misses the publications
    /// sent in the meantime.
    /// </remarks>
    /// <param name="pattern">
    /// The pattern, such as <c>orders.eu.created</c>, <c>orders.*.created</c> or <c>orders.&gt;</c>. See <see cref="TopicPattern"/>.
    /// </param>
    /// <param name="handler">
    /// Handles a publication. The topic is in <see cref="MessageContext.Topic"/>. The handler can be called concurrently, and its token is cancelled
    /// when the node stops. If the handler throws, the publisher gets <see cref="SendOutcome.Failed"/>.
    /// </param>
    /// <param name="options">The queue group and the timeout. Default: no group, 5 seconds.</param>
    /// <param name="cancellationToken">Cancels this call and withdraws the subscription. It has no effect after the call has completed.</param>
    /// <returns>
    /// A registration that ends the subscription when it is disposed. The handler then gets no further publications. Disposal waits for the
    /// handler's running calls, at most for <c>StopTimeout</c>, and for the members to confirm it, at most for <see cref="SubscribeOptions.Timeout"/>.
    /// </returns>
    /// <exception cref="TopicException">The pattern is not valid. The message gives the error and its position.</exception>
    /// <exception cref="ArgumentException">An option is out of range.</exception>
    /// <exception cref="SubscriptionLimitException">The node has too many subscriptions.</exception>
    /// <exception cref="SubscribeException">
    /// Some members did not confirm in time, so the subscription was withdrawn. The exception names them.
    /// </exception>
    /// <exception cref="MetadataLimitException">
    /// The node's metadata is too full to announce subscriptions, so the subscription was withdrawn.
    /// </exception>
    /// <exception cref="GossipStateException">The node is not in a cluster.</exception>
    /// <exception cref="GossipStoppedException">The node is stopping.</exception>
    Task<IAsyncDisposable> SubscribeAsync(
        string pattern,
        Func<MessageContext, CancellationToken, ValueTask> handler,
        SubscribeOptions? options = null,
        CancellationToken cancellationToken = default);

    /// <summary>
    /// Subscribes to publications of one type. If a matching publication cannot be read as that type, its publisher gets <see cref="SendOutcome.Failed"/>. If
    /// the type is registered, the publication must also have its number.
    /// </summary>
    /// <inheritdoc cref="SubscribeAsync(string, Func{MessageContext, CancellationToken, ValueTask}, SubscribeOptions?, CancellationToken)"/>
    /// <typeparam name="T">The type. It needs no registration, except with trimming.</typeparam>
    Task<IAsyncDisposable> SubscribeAsync<T>(
        string pattern,
        Func<T, MessageContext, CancellationToken, ValueTask> handler,
        SubscribeOptions? options = null,
        CancellationToken cancellationToken = default);

    /// <summary>Publishes text, a number, bytes or an object to all subscribers of a topic, including this node.</summary>
    /// <inheritdoc cref="PublishAsync(string, int, MessagePayload, SendOptions?, CancellationToken)"/>
    /// <typeparam name="T">The type. It needs no registration, except with trimming. See <see cref="MessageTypeNumber.Unregistered"/>.</typeparam>
    /// <exception cref="PayloadException">The object cannot be encoded.</exception>
    ValueTask<PublishResult> PublishAsync<T>(string topic, T message, SendOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Publishes a payload to all subscribers of a topic, including this node. Prefer <see cref="PublishAsync{T}"/>, which needs no type number.
    /// </summary>
    /// <remarks>
    /// A node receives a publication once, and passes it to each of its matching subscriptions. Within a queue group, only one subscription receives it. The
    /// nodes of a group are chosen round-robin, and suspected members are tried last. If the chosen node definitely did not handle the publication (it
    /// refused, had no matching subscription or was unreachable), the next node is tried. If the chosen node may have handled it, no other node is tried.
    /// </remarks>
    /// <param name="topic">The topic, such as <c>orders.eu.created</c>, without wildcards.</param>
    /// <param name="type">The message type number, from <see cref="MessageTypeNumber.FirstLibrary"/> to <see cref="MessageTypeNumber.Max"/>.</param>
    /// <param name="payload">The content.</param>
    /// <param name="options">The delivery guarantee, the timeout and other options. Default: reliable delivery with the default timeout.</param>
    /// <param name="cancellationToken">Stops retrying. Subscribers that already have the publication may still handle it.</param>
    /// <returns>
    /// The outcome at each subscriber. If there are no subscribers, the result is empty and counts as a success. A failed delivery does not throw, so
    /// check <see cref="PublishResult.Succeeded"/>.
    /// </returns>
    /// <exception cref="TopicException">The topic is not valid. The message gives the error and its position.</exception>
    /// <exception cref="MessageTypeException">The number is out of range.</exception>
    /// <exception cref="MessageTooLargeException">
    /// The payload, together with the topic and the queue groups, is larger than <see cref="GossipMessaging.MaxMessageSize"/>, or the headers exceed
    /// their limits on count or size.
    /// </exception>
    /// <exception cref="GossipStateException">The node is not in a cluster.</exception>
    /// <exception cref="GossipStoppedException">The node is stopping.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    ValueTask<PublishResult> PublishAsync(
        string topic, int type, MessagePayload payload, SendOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Subscribes to the requests to all topics that match a pattern, and answers them. All handlers in the cluster that match a topic form one queue group,
    /// whatever their <see cref="SubscribeOptions.QueueGroup"/>. They get no publications.
    /// </summary>
    /// <inheritdoc cref="SubscribeAsync(string, Func{MessageContext, CancellationToken, ValueTask}, SubscribeOptions?, CancellationToken)" path="/exception"/>
    /// <param name="pattern">The pattern, with at most 247 bytes and 31 levels. See <see cref="TopicPattern"/>.</param>
    /// <param name="handler">
    /// Returns the reply. The topic is in <see cref="MessageContext.Topic"/>. The token fires when the request is cancelled or times out, or when the node
    /// stops. If the handler throws, the requester gets a <see cref="RemoteHandlerException"/>.
    /// </param>
    /// <param name="options">The concurrency, the ordering and the timeout of subscribing. Default: many requests at the same time, 5 seconds.</param>
    /// <param name="cancellationToken">Cancels this call and withdraws the subscription. It has no effect after the call has completed.</param>
    /// <returns>A registration that ends the subscription when it is disposed. The task completes when every other alive member has confirmed it.</returns>
    Task<IAsyncDisposable> HandleRequestAsync(
        string pattern,
        Func<MessageContext, CancellationToken, ValueTask<MessagePayload>> handler,
        SubscribeOptions? options = null,
        CancellationToken cancellationToken = default);

    /// <inheritdoc cref="HandleRequestAsync"/>
    /// <typeparam name="TRequest">The type of the requests. It needs no registration, except with trimming. If it has one, it must match.</typeparam>
    /// <typeparam name="TReply">The type of a reply, which may be null, or <see cref="MessageReply"/> for any.</typeparam>
    /// <exception cref="MessageTypeException">The type of the replies cannot be serialized.</exception>
    Task<IAsyncDisposable> HandleRequestAsync<TRequest, TReply>(
        string pattern,
        Func<TRequest, MessageContext, CancellationToken, ValueTask<TReply>> handler,
        SubscribeOptions? options = null,
        CancellationToken cancellationToken = default);

    /// <summary>Sends a request to one of the handlers of a topic (see <see cref="HandleRequestAsync{TRequest, TReply}"/>), and waits for the reply.</summary>
    /// <inheritdoc cref="RequestAsync(string, int, MessagePayload, RequestOptions?, CancellationToken)"/>
    /// <typeparam name="TRequest">The type of the request. It needs no registration, except with trimming.</typeparam>
    /// <typeparam name="TReply">The type of the reply, which may be null, or <see cref="MessageReply"/> for any.</typeparam>
    /// <exception cref="PayloadException">The request cannot be encoded, or the reply has another type or cannot be read.</exception>
    Task<TReply> RequestAsync<TRequest, TReply>(string topic, TRequest request, RequestOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>
    /// Sends a request to one of the handlers of a topic (see <see cref="HandleRequestAsync{TRequest, TReply}"/>), and waits for the reply. Prefer
    /// <see cref="RequestAsync{TRequest, TReply}"/>, which needs no type number.
    /// </summary>
    /// <remarks>
    /// The nodes with a handler, including this one, are chosen round-robin, and suspected members are tried last. The next node is tried only if the chosen
    /// one definitely did not begin the request. With <see cref="RequestOptions.IsIdempotent"/>, it is also tried if the chosen node leaves or dies.
    /// </remarks>
    /// <param name="topic">The topic, such as <c>prices.tea</c>, without wildcards, and with at most 247 bytes and 31 levels.</param>
    /// <param name="type">The message type number, from <see cref="MessageTypeNumber.FirstLibrary"/> to <see cref="MessageTypeNumber.Max"/>.</param>
    /// <param name="payload">The content.</param>
    /// <param name="options">The timeout for all attempts together, and other options.</param>
    /// <param name="cancellationToken">Cancels the request and the token of the handler.</param>
    /// <returns>The reply.</returns>
    /// <exception cref="NoSubscriberException">No handler matches the topic. The call does not wait for one.</exception>
    /// <exception cref="RequestException">The request failed, with the same exceptions as a request to a member.</exception>
    /// <exception cref="TopicException">The topic is not valid.</exception>
    /// <exception cref="MessageTypeException">The number is out of range, or the type of the reply cannot be serialized.</exception>
    /// <exception cref="MessageTooLargeException">The request exceeds <see cref="MessagingOptions.MaxMessageBytes"/>, or its headers their limits.</exception>
    /// <exception cref="GossipStateException">The node is not in a cluster.</exception>
    /// <exception cref="GossipStoppedException">The node is stopping.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    Task<MessagePayload> RequestAsync(
        string topic, int type, MessagePayload payload, RequestOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>Gets the distinct subscriptions of a member or of this node, as this node knows them, without contacting other nodes.</summary>
    /// <remarks>The subscriptions of a member include those that it holds for its clients.</remarks>
    /// <param name="member">The member.</param>
    /// <param name="limit">The most subscriptions to return. Default: all.</param>
    /// <returns>The subscriptions, in no particular order. Empty for a member that is unknown, dead or has left.</returns>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="limit"/> is negative.</exception>
    IReadOnlyList<SubscriptionInfo> GetSubscriptions(NodeId member, int limit = int.MaxValue);
}

/// <summary>Shorter forms of the methods of <see cref="IGossipTopics"/>. They call the interface, so they also work on a mock.</summary>
public static class GossipTopicsExtensions
{
    /// <inheritdoc cref="IGossipTopics.SubscribeAsync(string, Func{MessageContext, CancellationToken, ValueTask}, SubscribeOptions?, CancellationToken)"/>
    public static Task<IAsyncDisposable> SubscribeAsync(
        this IGossipTopics topics, string pattern, Func<MessageContext, CancellationToken, ValueTask> handler, CancellationToken cancellationToken) =>
        topics.SubscribeAsync(pattern, handler, options: null, cancellationToken);

    /// <inheritdoc cref="IGossipTopics.SubscribeAsync{T}"/>
    public static Task<IAsyncDisposable> SubscribeAsync<T>(
        this IGossipTopics topics, string pattern, Func<T, MessageContext, CancellationToken, ValueTask> handler, CancellationToken cancellationToken) =>
        topics.SubscribeAsync(pattern, handler, options: null, cancellationToken);

    /// <inheritdoc cref="IGossipTopics.PublishAsync{T}"/>
    public static ValueTask<PublishResult> PublishAsync<T>(this IGossipTopics topics, string topic, T message, CancellationToken cancellationToken) =>
        topics.PublishAsync(topic, message, options: null, cancellationToken);

    /// <inheritdoc cref="IGossipTopics.PublishAsync(string, int, MessagePayload, SendOptions?, CancellationToken)"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static ValueTask<PublishResult> PublishAsync(
        this IGossipTopics topics, string topic, int type, MessagePayload payload, CancellationToken cancellationToken) =>
        topics.PublishAsync(topic, type, payload, options: null, cancellationToken);

    /// <inheritdoc cref="IGossipTopics.HandleRequestAsync"/>
    public static Task<IAsyncDisposable> HandleRequestAsync(
        this IGossipTopics topics,
        string pattern,
        Func<MessageContext, CancellationToken, ValueTask<MessagePayload>> handler,
        CancellationToken cancellationToken) =>
        topics.HandleRequestAsync(pattern, handler, options: null, cancellationToken);

    /// <inheritdoc cref="IGossipTopics.HandleRequestAsync{TRequest, TReply}"/>
    public static Task<IAsyncDisposable> HandleRequestAsync<TRequest, TReply>(
        this IGossipTopics topics,
        string pattern,
        Func<TRequest, MessageContext, CancellationToken, ValueTask<TReply>> handler,
        CancellationToken cancellationToken) =>
        topics.HandleRequestAsync(pattern, handler, options: null, cancellationToken);

    /// <inheritdoc cref="IGossipTopics.RequestAsync{TRequest, TReply}"/>
    public static Task<TReply> RequestAsync<TRequest, TReply>(this IGossipTopics topics, string topic, TRequest request, CancellationToken cancellationToken) =>
        topics.RequestAsync<TRequest, TReply>(topic, request, options: null, cancellationToken);

    /// <inheritdoc cref="IGossipTopics.RequestAsync(string, int, MessagePayload, RequestOptions?, CancellationToken)"/>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static Task<MessagePayload> RequestAsync(
        this IGossipTopics topics, string topic, int type, MessagePayload payload, CancellationToken cancellationToken) =>
        topics.RequestAsync(topic, type, payload, options: null, cancellationToken);
}
