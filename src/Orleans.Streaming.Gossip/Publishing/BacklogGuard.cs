using System.Collections.Immutable;
using Gossip;
using Gossip.Coordination;
using Gossip.Operations;
using Gossip.Primitives;
using Gossip.Silos;

namespace Orleans.Streaming.Gossip;

/// <summary>Keeps the last quarter of the backlog for the streams that do not fill it. Thread-safe.</summary>
/// <remarks>
/// Any event is stored while the backlog has room below that quarter, so a healthy cluster pays nothing. Beyond it, the publisher asks the silos which
/// streams fill the backlog. Only events of the same depth count against an event, so the last stage of a pipeline still drains, and then the one before.
/// </remarks>
internal sealed class BacklogGuard(string provider, int maxBacklog, GossipNode node)
{
    /// <summary>The time after which an undelivered event counts against its stream.</summary>
    public static readonly TimeSpan LateAfter = TimeSpan.FromSeconds(2);

    /// <summary>How long an answer is used, and how long a silo has for it.</summary>
    private static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private Task<BacklogHolder[]>? _holders;
    private Instant _askedAt;
    private long _bytesSince;

    public int MaxBacklog => maxBacklog;

    private int CommonLimit => CommonLimitOf(maxBacklog);

    /// <summary>The size up to which any stream may fill the backlog.</summary>
    public static int CommonLimitOf(int maxBacklog) => maxBacklog - (maxBacklog / 4);

    /// <summary>A stream that holds this much is refused by itself.</summary>
    public static long StreamLimitOf(int maxBacklog) => maxBacklog / 64;

    /// <summary>Stores values if the backlog has room for any stream.</summary>
    public Task<CoordinationResult> TryAppendAsync(ImmutableArray<QueuedValue> values) =>
        node.Store.Queues.TryAppendAsync(new(values, CommonLimit), CancellationToken.None);

    /// <summary>Stores values that <see cref="FindRefusal"/> has let pass.</summary>
    public Task<CoordinationResult> TryAppendToReserveAsync(ImmutableArray<QueuedValue> values, int depth) => node.Store.Queues.TryAppendAsync(
        new(values, CommonLimit) { Headroom = maxBacklog - CommonLimit + ConsumerPublishReserve.HeadroomOf(depth) }, CancellationToken.None);

    /// <summary>Asks again after a while, or after many bytes, so that no new stream can take the reserve unnoticed.</summary>
    public Task<BacklogHolder[]> GetHoldersAsync(int bytes, bool asksAgain)
    {
        lock (_gate)
        {
            var now = TimeProvider.System.GetInstant();
            var isOutdated = asksAgain || now - _askedAt >= Period || _bytesSince >= StreamLimitOf(maxBacklog);
            if (_holders is null || (_holders.IsCompleted && isOutdated))
            {
                _holders = Task.Run(AskAsync);
                _askedAt = now;
                _bytesSince = 0;
            }

            _bytesSince += bytes;
            return _holders;
        }
    }

    /// <summary>Gets the refusal of a batch whose stream or namespace fills the backlog, or null.</summary>
    public PublishRejection? FindRefusal(StoredBatch batch, BacklogHolder[] holders, long size)
    {
        var (name, key) = StreamNames.Of(batch.Stream);
        var related = Array.FindAll(holders, holder => holder.Namespace == name && holder.Depth == batch.Depth);
        var streamLimit = StreamLimitOf(maxBacklog);
        if (Array.Find(related, holder => !holder.IsSum && holder.Stream == key) is { } stream)
        {
            return new(CreateError(size, CommonLimit, $"The stream {Describe(stream)}, so it is refused."), IsFinal: stream.LateBytes >= streamLimit);
        }

        var sums = Array.FindAll(related, static holder => holder.IsSum);
        var namespaceLimit = 4 * streamLimit;
        if (sums.Length > 0 && sums.Sum(static sum => sum.Bytes) >= namespaceLimit)
        {
            var furthest = sums.MaxBy(static sum => sum.LateBytes)!;
            var cause = $"Many streams of the namespace '{name}' are behind, so it is refused. The stream {Describe(furthest)}.";
            return new(CreateError(size, CommonLimit, cause), IsFinal: sums.Sum(static sum => sum.LateBytes) >= namespaceLimit);
        }

        return null;
    }

    /// <summary>Gets the refusal of a batch that has found no room in the reserve. Events that are not late may soon make room.</summary>
    public PublishRejection CreateFullRefusal(BacklogHolder[] holders, long size)
    {
        var cause = holders.MaxBy(static holder => holder.Bytes) is { } largest ? $"The stream {Describe(largest)}." : "";
        return new(CreateError(size, maxBacklog, cause), IsFinal: holders.Sum(static holder => holder.LateBytes) >= maxBacklog - StreamLimitOf(maxBacklog));
    }

    private static CoordinationLimitException CreateError(long size, long limit, string cause) => new(
        $"The size in bytes of the store's share '{ShareKind.Events.Name()}'",
        size,
        limit,
        UntrustedText.Clean($"{cause} {ShareKind.Events.Remedy()}".TrimStart()));

    private string Describe(BacklogHolder holder) =>
        $"'{provider}/{holder.Namespace}/{holder.Stream}' waits for {(holder.Subscriber is null ? "its subscribers" : $"the subscriber {holder.Subscriber}")}";

    /// <summary>The streams of a silo that does not answer are let pass.</summary>
    private async Task<BacklogHolder[]> AskAsync()
    {
        var key = StreamReaderMetadata.KeyOf(provider);
        var silos = node.View.Present.Where(member => member.SystemMetadata.ContainsKey(key));
        var request = new BacklogRequest(BacklogVerb.Blame, provider) { MaxBacklog = maxBacklog };
        return (await node.BacklogRequests.AskAsync(silos, request, Period, CancellationToken.None).ConfigureAwait(false)).Holders;
    }
}

/// <summary>Why a batch finds no room.</summary>
/// <param name="Error">The error for its publisher.</param>
/// <param name="IsFinal">False if the events in its way are not late yet, so that waiting may help.</param>
internal sealed record PublishRejection(CoordinationLimitException Error, bool IsFinal);
