using System.Collections.Concurrent;
using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Topics;

/// <summary>
/// Delivers this node's publications to its own subscriptions. The same handler limits apply as for publications from other nodes, and handlers do
/// not run on the publisher's thread.
/// </summary>
internal sealed class LocalPublications
{
    private readonly INodeContext _host;
    private readonly TopicDelivery _delivery;
    private readonly HandlerDispatcher _dispatcher;

    // The dispatcher requires a handler entry for each message. This entry is a placeholder, because RunAsync finds the real handlers.
    private readonly HandlerEntry _placeholderEntry = new(static (_, _) => default, HandlerOptions.Validate(null));

    private readonly CancellationToken _stopped;
    private readonly ConcurrentDictionary<MessageContext, (Publication Publication, TaskCompletionSource<Answer> Done)> _waiting =
        new(ReferenceEqualityComparer.Instance);

    public LocalPublications(INodeContext host, TopicDelivery delivery, MessagingOptions options, CancellationToken stopped)
    {
        (_host, _delivery, _stopped) = (host, delivery, stopped);
        _dispatcher = new HandlerDispatcher(options, RunAsync);
    }

    /// <summary>Excludes a handler from <see cref="WhenIdle"/>. A handler that awaits that task would otherwise wait for itself.</summary>
    public void Exclude(HandlerSlot slot) => _dispatcher.Exclude(slot);

    /// <summary>Completes when no handler is running or queued.</summary>
    public Task WhenIdle() => _dispatcher.WhenIdle();

    /// <summary>Delivers a publication. With best-effort delivery, the task completes as soon as the publication is queued.</summary>
    public async Task<Answer> DeliverAsync(Publication publication, MessageContext message, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var done = new TaskCompletionSource<Answer>(TaskCreationOptions.RunContinuationsAsynchronously);
        _waiting[message] = (publication, done);
        var mode = message.Delivery == Delivery.Reliable ? MessageMode.Reliable : MessageMode.BestEffort;
        if (!_dispatcher.TryEnqueue(
            new InboundMessage(_placeholderEntry, message, mode, timeout, _host.TimeProvider.GetTicks(), answers: null, cancellation: null)))
        {
            _waiting.TryRemove(message, out _);
            return Answer.Refused(_dispatcher.GetRefusalReason(_placeholderEntry, message.Size) ?? Refusal.Overloaded);
        }

        if (message.Delivery == Delivery.BestEffort)
        {
            return new Answer(SendOutcome.Sent);
        }

        try
        {
            return await done.Task.WaitAsync(timeout, _host.TimeProvider, cancellationToken).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return new Answer(SendOutcome.TimedOut, $"not handled within {timeout}");
        }
    }

    /// <summary>Stops accepting publications, and refuses the queued ones whose handlers have not started.</summary>
    public void Close()
    {
        foreach (var message in _dispatcher.Close())
        {
            if (_waiting.TryRemove(message.Context, out var work))
            {
                work.Done.TrySetResult(Answer.Refused(Refusal.Stopping));
            }
        }
    }

    private async ValueTask RunAsync(InboundMessage message)
    {
        if (!_waiting.TryRemove(message.Context, out var work))
        {
            return;
        }

        if (message.Mode == MessageMode.Reliable && _host.TimeProvider.Since(message.Arrived) >= message.Timeout)
        {
            work.Done.TrySetResult(Answer.Refused(Refusal.Expired));
            return;
        }

        using var activity = GossipTracing.StartHandle(message.Context, _host.Logger);
        var answer = await _delivery.DeliverAsync(work.Publication, message.Context, _stopped).ConfigureAwait(false);
        GossipTracing.SetOutcome(activity, answer.Outcome, answer.Error);
        work.Done.TrySetResult(answer);
    }
}
