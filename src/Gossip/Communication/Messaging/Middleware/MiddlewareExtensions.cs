using System.Diagnostics.Metrics;
using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;
using Microsoft.Extensions.Logging;

namespace Gossip;

/// <summary>Ready-made middleware.</summary>
public static class MiddlewareExtensions
{
    /// <summary>
    /// Refuses messages, requests and publications of one type, or of a type derived from it, unless a rule allows them. The sender gets
    /// <see cref="SendOutcome.Failed"/> or a <see cref="RemoteHandlerException"/> that reports an <see cref="UnauthorizedAccessException"/>. A stream with
    /// that number is aborted. What this node only forwards to its clients is not checked.
    /// </summary>
    /// <remarks>
    /// A rule cannot rely on encryption to prove the sender's identity. Encryption proves only that the sender has one of the cluster's keys, and a node with a
    /// key can claim any node id.
    /// </remarks>
    /// <param name="messages">The node's messaging API.</param>
    /// <param name="type">The number from <see cref="GossipMessaging.NumberOf{T}"/>.</param>
    /// <param name="isAllowed">
    /// The rule. It receives the message and the sending member. The member is null if the sender is a client, or is not in this node's view.
    /// For <see cref="Target.Clients"/>, judge that member, because <see cref="MessageContext.Sender"/> has only forwarded the message.
    /// </param>
    /// <returns>A registration that removes the rule when it is disposed.</returns>
    /// <exception cref="MessageTypeException">The number is out of range.</exception>
    public static IDisposable Authorize(this GossipMessaging messages, int type, Func<MessageContext, ClusterMember?, bool> isAllowed)
    {
        ArgumentNullException.ThrowIfNull(messages);
        ArgumentNullException.ThrowIfNull(isAllowed);
        MessageTypeNumber.CheckedOrNamed(type);
        var service = messages.Service;
        return service.Guards.Add(new TypeGuard(type, context => isAllowed(context, service.FindMember(context.Origin)), service.Types));
    }

    /// <summary>
    /// Refuses messages, requests and publications of one type, or of a type derived from it, unless the sender is a member with the given tag. See
    /// <see cref="Authorize(GossipMessaging, int, Func{MessageContext, ClusterMember?, bool})"/>.
    /// </summary>
    /// <param name="messages">The node's messaging API.</param>
    /// <param name="type">The number from <see cref="GossipMessaging.NumberOf{T}"/>.</param>
    /// <param name="tag">The tag, which is case-sensitive.</param>
    /// <returns>A registration that removes the rule when it is disposed.</returns>
    /// <exception cref="MessageTypeException">The number is out of range.</exception>
    public static IDisposable RequireSenderTag(this GossipMessaging messages, int type, string tag)
    {
        ArgumentException.ThrowIfNullOrEmpty(tag);
        return messages.Authorize(type, (_, sender) => sender?.HasTag(tag) == true);
    }

    /// <summary>
    /// Logs each handled message, request, publication and stream with its type, id, sender, size, duration and exception. It never logs the content.
    /// </summary>
    /// <param name="messages">The node's messaging API.</param>
    /// <param name="logger">The logger.</param>
    /// <param name="level">
    /// The log level for messages that were handled successfully. Failures are logged as warnings. Default: <see cref="LogLevel.Debug"/>.
    /// </param>
    /// <returns>A registration that ends the logging when it is disposed.</returns>
    public static IDisposable LogMessages(this GossipMessaging messages, ILogger logger, LogLevel level = LogLevel.Debug)
    {
        ArgumentNullException.ThrowIfNull(messages);
        ArgumentNullException.ThrowIfNull(logger);
        return messages.Use(async (context, next, cancellationToken) =>
        {
            var start = messages.Service.Time.GetInstant();
            var type = MessageTypeNames.Describe(context.Type);
            try
            {
                var reply = await next(context, cancellationToken).ConfigureAwait(false);
                if (logger.IsEnabled(level))
                {
                    logger.Handled(level, context.Verb, type, context.Id, context.Sender, context.Size, messages.Service.Time.Since(start).TotalMilliseconds);
                }

                return reply;
            }
            catch (Exception error)
            {
                logger.NotHandled(context.Verb, type, context.Id, context.Sender, context.Size, messages.Service.Time.Since(start).TotalMilliseconds, error);
                throw;
            }
        });
    }

    /// <summary>
    /// Measures the duration of handlers with the histogram <c>gossip.handler.duration</c> in seconds. Its tags are <c>gossip.message.type</c>,
    /// <c>gossip.verb</c>, and <c>error.type</c> when a handler threw.
    /// </summary>
    /// <param name="messages">The node's messaging API.</param>
    /// <param name="meter">The meter for the histogram.</param>
    /// <returns>A registration that ends the measurement when it is disposed.</returns>
    public static IDisposable MeasureHandlers(this GossipMessaging messages, Meter meter)
    {
        ArgumentNullException.ThrowIfNull(messages);
        ArgumentNullException.ThrowIfNull(meter);
        var histogram = meter.CreateHistogram<double>("gossip.handler.duration", "s", "Duration of handlers.");
        var durations = new SafeInstrument<double>(histogram, messages.Service.Logger);
        return messages.Use(async (context, next, cancellationToken) =>
        {
            var start = messages.Service.Time.GetInstant();
            string? error = null;
            try
            {
                return await next(context, cancellationToken).ConfigureAwait(false);
            }
            catch (Exception thrown)
            {
                error = thrown.GetType().FullName;
                throw;
            }
            finally
            {
                var tags = new System.Diagnostics.TagList
                {
                    { MessagingInstruments.TypeTag, messages.Service.Instruments.LabelOf(context.Type) },
                    { "gossip.verb", context.Verb switch { MessageVerb.Request => "request", MessageVerb.Stream => "stream", _ => "message" } },
                };
                if (error is not null)
                {
                    tags.Add("error.type", error);
                }

                durations.Record(messages.Service.Time.Since(start).TotalSeconds, tags);
            }
        });
    }

    /// <summary>
    /// Cancels the token of a handler that takes longer than a limit. If the handler then throws <see cref="OperationCanceledException"/>, the sender gets
    /// <see cref="SendOutcome.Failed"/> or a <see cref="RemoteHandlerException"/> that reports a <see cref="TimeoutException"/>. A handler that ignores its
    /// token continues, and still counts towards <see cref="MessagingOptions.HandlerConcurrency"/>. The limit does not apply to stream handlers.
    /// </summary>
    /// <param name="messages">The node's messaging API.</param>
    /// <param name="limit">The longest time for a handler, including the middleware after this one. More than zero, at most one hour.</param>
    /// <returns>A registration that removes the limit when it is disposed.</returns>
    /// <exception cref="ArgumentOutOfRangeException">The limit is not positive, or is more than one hour.</exception>
    public static IDisposable LimitTime(this GossipMessaging messages, TimeSpan limit)
    {
        ArgumentNullException.ThrowIfNull(messages);
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(limit, TimeSpan.Zero);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(limit, MessageLimits.MaxTimeout);
        return messages.Use(async (context, next, cancellationToken) =>
        {
            if (context.Verb == MessageVerb.Stream)
            {
                return await next(context, cancellationToken).ConfigureAwait(false); // streams are exempt, because they may stay open indefinitely
            }

            using var timeoutCts = new CancellationTokenSource(limit, messages.Service.Time);
            using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(timeoutCts.Token, cancellationToken);
            try
            {
                return await next(context, linkedCts.Token).ConfigureAwait(false);
            }
            catch (OperationCanceledException error) when (timeoutCts.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
            {
                throw new TimeoutException(
                    $"The handler of message type {MessageTypeNames.Describe(context.Type)} took longer than {limit}. "
                    + "Make the handler faster, or raise the limit of LimitTime.",
                    error);
            }
        });
    }
}
