using Gossip;
using Gossip.Operations;
using Orleans.Streams;

namespace Orleans.Streaming.Gossip;

/// <inheritdoc cref="IGossipStreamBacklog"/>
internal sealed class GossipStreamBacklog(GossipNode node) : IGossipStreamBacklog
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    public async Task<IReadOnlyList<WaitingEvents>> ListAsync(WaitingEventsFilter? filter = null, CancellationToken cancellationToken = default)
    {
        var reply = await AskAsync(ToRequest(BacklogVerb.List, filter ?? new()), cancellationToken).ConfigureAwait(false);
        return Array.ConvertAll(reply.Streams, static row => new WaitingEvents
        {
            Provider = row.Provider,
            Namespace = row.Namespace,
            Stream = row.Stream,
            Subscriber = row.Subscriber,
            Events = row.Events,
            Bytes = row.Bytes,
            Since = row.Since,
            Error = row.Error,
            First = row.First,
        });
    }

    public async Task<bool> SkipAsync(WaitingEvents waiting, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(waiting);
        if (waiting.Subscriber is null)
        {
            throw new ArgumentException("The subscribers of these events are not known yet. Discard the stream's events instead.", nameof(waiting));
        }

        var request = new BacklogRequest(BacklogVerb.Skip, waiting.Provider, waiting.Namespace, waiting.Stream, waiting.Subscriber) { First = waiting.First };
        return (await AskAsync(request, cancellationToken).ConfigureAwait(false)).Streams.Length > 0;
    }

    public async Task<long> DiscardAsync(WaitingEventsFilter filter, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(filter);
        if (filter is { Namespace: null, Subscriber: null })
        {
            throw new ArgumentException("Set the Namespace or the Subscriber whose events to discard.", nameof(filter));
        }

        var reply = await AskAsync(ToRequest(BacklogVerb.Discard, filter) with { Limit = 0 }, cancellationToken).ConfigureAwait(false);
        return reply.Namespaces.Sum(static sum => sum.Events);
    }

    private static BacklogRequest ToRequest(BacklogVerb verb, WaitingEventsFilter filter) =>
        new(verb, filter.Provider, filter.Namespace, filter.Stream, filter.Subscriber);

    private async Task<BacklogReply> AskAsync(BacklogRequest request, CancellationToken cancellationToken)
    {
        var reply = await node.AskStreamReadersAsync(request, Timeout, cancellationToken).ConfigureAwait(false);
        return reply.Failures is [] ? reply : throw new TimeoutException($"{string.Join(' ', reply.Failures)} The other silos have answered. Try again.");
    }
}
