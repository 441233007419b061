using Gossip.Messaging;

namespace Gossip.Topics;

/// <summary>Carries a proxy's publications and requests to one client. Thread-safe.</summary>
/// <remarks>
/// A client may stop once the end of its last subscription is confirmed. Whatever followed that confirmation could get no answer, so its sender could not
/// try another subscriber. A closed path therefore sends nothing, and answers for the client.
/// </remarks>
internal sealed class ForwardingPath(MessageSender sender, NodeInstance client)
{
    private readonly RouteReferenceCounter _senders = new();
    private volatile bool _isOpen;

    public NodeInstance Client => client;

    /// <summary>Whether the client stops. It then refuses, so that an idempotent request waits for its successor.</summary>
    public bool IsClientStopping { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    private Answer ClientsAnswer => IsClientStopping ? Answer.Refused(Refusal.Stopping) : Answer.SubscriptionEnded;

    public void Open() => _isOpen = true;

    /// <summary>Closes the path at once. The task completes when the threads that found it open have queued their messages.</summary>
    public Task CloseAsync(TimeProvider time, CancellationToken cancellationToken)
    {
        _isOpen = false;
        return _senders.WaitAsync(time, cancellationToken);
    }

    public ValueTask<SendResult> SendAsync(MessagePayload publication, SendOptions options, CancellationToken cancellationToken)
    {
        var counter = _senders.Enter();
        try
        {
            return _isOpen
                ? sender.SendAsync(client.Id, TopicMessage.Publication, publication, options, cancellationToken)
                : new(ClientsAnswer.ToResult(client));
        }
        finally
        {
            _senders.Exit(counter);
        }
    }

    public ValueTask<(NodeInstance Target, Answer Answer)> RequestAsync(MessagePayload request, RequestOptions options, CancellationToken cancellationToken)
    {
        var counter = _senders.Enter();
        try
        {
            return _isOpen
                ? sender.Requests.RequestAsync(client.Id, TopicMessage.Publication, request, options, cancellationToken)
                : new((client, ClientsAnswer));
        }
        finally
        {
            _senders.Exit(counter);
        }
    }
}
