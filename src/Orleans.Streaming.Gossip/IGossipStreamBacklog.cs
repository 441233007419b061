using Gossip;

namespace Orleans.Streams;

/// <summary>
/// Lists and removes the events that wait for subscribers, as <c>gossip streams</c> does. <c>AddGossipStreams</c> registers it on silos and clients.
/// </summary>
/// <remarks>Each call asks all silos that have a provider, and throws a <see cref="TimeoutException"/> if one does not answer.</remarks>
public interface IGossipStreamBacklog
{
    /// <summary>Lists what waits for each subscriber of each stream: the oldest first, and at most 2000.</summary>
    /// <param name="filter">Narrows the list. Default: all streams.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The list. It includes events whose first delivery is under way.</returns>
    /// <exception cref="GossipStateException">The node is not running.</exception>
    Task<IReadOnlyList<WaitingEvents>> ListAsync(WaitingEventsFilter? filter = null, CancellationToken cancellationToken = default);

    /// <summary>Removes the first of a subscriber's waiting events, for that subscriber only. That cannot be undone.</summary>
    /// <param name="waiting">An item of <see cref="ListAsync"/>.</param>
    /// <param name="cancellationToken">Cancels the wait. The event may still be removed.</param>
    /// <returns>False if that event is no longer the first, so that nothing was removed.</returns>
    /// <exception cref="ArgumentException">The item has no subscriber.</exception>
    Task<bool> SkipAsync(WaitingEvents waiting, CancellationToken cancellationToken = default);

    /// <summary>Removes all events that wait for a subscriber, in a stream, or in a namespace. That cannot be undone.</summary>
    /// <param name="filter">The events. If it names only a class that no running silo has, that class is also forgotten.</param>
    /// <param name="cancellationToken">Cancels the wait. The events may still be removed.</param>
    /// <returns>The number of events, counted once for each of their subscribers.</returns>
    /// <exception cref="ArgumentException">The filter names neither a namespace nor a subscriber.</exception>
    Task<long> DiscardAsync(WaitingEventsFilter filter, CancellationToken cancellationToken = default);
}

/// <summary>Chooses waiting events. Each property that is set narrows the choice.</summary>
public sealed class WaitingEventsFilter
{
    /// <summary>The name of the stream provider.</summary>
    public string? Provider { get; init; }

    /// <summary>The namespace of the streams.</summary>
    public string? Namespace { get; init; }

    /// <summary>The key of the stream.</summary>
    public string? Stream { get; init; }

    /// <summary>The subscriber, as <see cref="WaitingEvents.Subscriber"/> names it.</summary>
    public string? Subscriber { get; init; }
}

/// <summary>The events of one stream that wait for one subscriber.</summary>
public sealed class WaitingEvents
{
    /// <summary>The name of the stream provider.</summary>
    public required string Provider { get; init; }

    /// <summary>The namespace of the stream. It is the text <c>null</c> for a stream without one.</summary>
    public required string Namespace { get; init; }

    /// <summary>The key of the stream.</summary>
    public required string Stream { get; init; }

    /// <summary>The grain type of an implicit subscriber, or the id of a grain or client. Null while the stream's subscribers are not known.</summary>
    public string? Subscriber { get; init; }

    /// <summary>The number of events.</summary>
    public long Events { get; init; }

    /// <summary>About their size in bytes.</summary>
    public long Bytes { get; init; }

    /// <summary>When the first of them was published.</summary>
    public DateTimeOffset Since { get; init; }

    /// <summary>The error of the last attempt to deliver the first, or null.</summary>
    public string? Error { get; init; }

    /// <summary>The token of the first event.</summary>
    internal string First { get; init; } = "";
}
