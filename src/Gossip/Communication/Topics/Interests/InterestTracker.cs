using System.Diagnostics.CodeAnalysis;
using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Silos;

namespace Gossip.Topics;

/// <summary>
/// Tracks the subscriptions (interests) of the other members. Each member gossips the version number of its subscriptions. If this node's copy is
/// older, it fetches the rest from that member, page by page.
/// Every member therefore catches up eventually, even if messages are lost.
/// </summary>
[SuppressMessage("Reliability", "CA1001", Justification = "The semaphore has no wait handle, so there is nothing to release. Late calls may still use it.")]
internal sealed class InterestTracker(INodeContext host, SiloDirectory silos, MessageSender sender, CancellationToken stopped)
{
    /// <summary>The key of the system metadata entry in which a node announces the version of its subscriptions.</summary>
    public const string MetadataKey = "topics";

    /// <summary>The maximum number of concurrent fetches. The limit keeps a node that joins a large cluster from being flooded with replies.</summary>
    private const int MaxConcurrentFetches = 16;

    private static readonly RequestOptions Options = new() { Timeout = TimeSpan.FromSeconds(1) };

    private readonly Lock _gate = new();
    private readonly KnownInterests _known = new();
    private readonly Dictionary<NodeInstance, TaskCompletionSource> _fetching = [];
    private readonly SemaphoreSlim _slots = new(MaxConcurrentFetches, MaxConcurrentFetches);
    private readonly HashSet<NodeInstance> _replaced = []; // stopping members that take no more publications
    private readonly HashSet<NodeInstance> _answered = []; // the members whose latest fetch succeeded
    private long _fetchedPages;
    private volatile bool _hasCaughtUp;

    /// <summary>The effect of a request for one page on this node's <see cref="InterestPosition"/>.</summary>
    private enum FetchResult
    {
        Advanced,
        Unchanged,
        Failed,
    }

    /// <inheritdoc cref="KnownInterests.Changes"/>
    public long Changes => _known.Changes;

    /// <summary>The number of members whose subscriptions are known.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _known.Count;
            }
        }
    }

    /// <summary>
    /// Waits until this node knows the subscriptions of the members in its view, so that its first publication reaches all subscribers. If a member does not
    /// answer, the wait ends after a request timeout (1 s) in which no page arrived, or after <paramref name="maxWait"/>.
    /// </summary>
    public ValueTask CatchUpAsync(TimeSpan maxWait, CancellationToken cancellationToken) =>
        _hasCaughtUp ? default : new(WaitForInitialFetchAsync(maxWait, cancellationToken));

    /// <summary>The latest version of a member's subscriptions that this node has completely, or 0.</summary>
    public ulong VersionOf(NodeInstance member)
    {
        lock (_gate)
        {
            return _known.PositionOf(member).Version;
        }
    }

    /// <summary>Fetches a member's subscriptions up to a version that gossip may not have announced yet. Gives up if the member does not answer.</summary>
    public Task LearnAsync(NodeInstance member, ulong version) => TryFetchAllAsync(member, () => VersionOf(member) < version);

    public Interest[] List(NodeInstance member, int limit)
    {
        lock (_gate)
        {
            return [.. _known.InterestsOf(member).Take(limit)];
        }
    }

    public void Match(string topic, List<Subscriber> found)
    {
        lock (_gate)
        {
            _known.Match(topic, found);
        }
    }

    public int NextRoundRobinIndex(string group)
    {
        lock (_gate)
        {
            return _known.NextRoundRobinIndex(group);
        }
    }

    /// <summary>Handles a page of a member's subscriptions. The reply has this node's position, from which the member continues.</summary>
    public MessagePayload OnPage(MessageContext context, bool isChanges)
    {
        var page = InterestFormat.ReadOrRefuse(context, host.Logger) with { IsChanges = isChanges };
        lock (_gate)
        {
            if (!IsMember(context.Sender))
            {
                throw new AnswerException(Answer.Refused("the sender is not a known member"));
            }

            _known.Apply(context.Sender, page);
            var position = _known.PositionOf(context.Sender);
            return InterestFormat.Encode(position.Version, position);
        }
    }

    /// <summary>Fetches the latest subscriptions of a stopping member's successors, and then forgets those of that member.</summary>
    public async Task ReplaceAsync(NodeInstance stopping, NodeId[] successors, CancellationToken cancellationToken)
    {
        await Task.WhenAll(successors.Where(id => id != host.Self.Id).Select(FetchLatestAsync)).ConfigureAwait(false);
        lock (_gate)
        {
            _replaced.Add(stopping);
        }

        Refresh();

        async Task FetchLatestAsync(NodeId id)
        {
            while (!await TryFetchLatestAsync(id).ConfigureAwait(false))
            {
                await Task.Delay(RetrySchedule.AfterFailure(1), host.TimeProvider, cancellationToken).ConfigureAwait(false);
            }
        }

        async Task<bool> TryFetchLatestAsync(NodeId id)
        {
            if (host.View.Find(id) is not { IsPresent: true, State: not MemberState.Joining } member)
            {
                return false; // the view may still lack a successor that has just joined
            }

            var hasFetched = await TryFetchAllAsync(member.Instance, () => !cancellationToken.IsCancellationRequested).ConfigureAwait(false);
            return hasFetched || IsGone(member);
        }

        bool IsGone(ClusterMember member)
        {
            lock (_gate)
            {
                return !IsMember(member.Instance);
            }
        }
    }

    /// <summary>Forgets the members that have left the view, and starts to fetch from those with a later version.</summary>
    public void Refresh()
    {
        List<NodeInstance> toFetch = [];
        lock (_gate)
        {
            _replaced.RemoveWhere(instance => !IsPresent(instance));
            _answered.RemoveWhere(instance => !IsMember(instance));
            _known.RetainOnly(IsMember);
            foreach (var member in host.View.Members)
            {
                if (IsBehind(member) && _fetching.TryAdd(member.Instance, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)))
                {
                    toFetch.Add(member.Instance);
                }
            }
        }

        foreach (var instance in toFetch)
        {
            _ = FetchAsync(instance);
        }
    }

    private async Task WaitForInitialFetchAsync(TimeSpan maxWait, CancellationToken cancellationToken)
    {
        var started = host.TimeProvider.GetInstant();
        Refresh();
        Task[] running;
        NodeInstance[] others, asked;
        lock (_gate)
        {
            running = [.. _fetching.Values.Select(static fetching => fetching.Task)];
            others = [.. host.View.Members.Select(static member => member.Instance)
                .Where(member => IsMember(member) && !_fetching.ContainsKey(member) && _known.PositionOf(member).Version == 0)];
            asked = [.. others, .. _fetching.Keys];
        }

        // Gossip about a new subscription may not have reached this node yet, so members with no known subscriptions are asked, too.
        var all = Task.WhenAll(running.Concat(others.Select(FetchUnannouncedAsync)));
        var left = maxWait;
        var pages = -1L;
        while (!all.IsCompleted && left > TimeSpan.Zero)
        {
            var fetched = Interlocked.Read(ref _fetchedPages);
            if (fetched <= pages)
            {
                break; // no page has arrived during the last wait
            }

            await all.WaitAsync(left < Options.Timeout ? left : Options.Timeout, host.TimeProvider, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            left = maxWait - host.TimeProvider.Since(started);
            pages = fetched;
        }

        lock (_gate)
        {
            // A member that has not answered may have stopped, and handed its clients over to one that had answered before.
            others = _hasCaughtUp || _answered.IsSupersetOf(asked) ? [] : [.. _answered];
        }

        var again = Task.WhenAll(others.Select(FetchUnannouncedAsync));
        await again.WaitAsync(new TimeSpan(Math.Clamp(left.Ticks, 0, Options.Timeout.Ticks)), host.TimeProvider, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _hasCaughtUp = true;
    }

    private async Task FetchAsync(NodeInstance instance)
    {
        try
        {
            for (var attempt = 1; !TryFinishFetching(instance); attempt++)
            {
                if (attempt > 1)
                {
                    await Task.Delay(RetrySchedule.AfterFailure(attempt - 1), host.TimeProvider, stopped).ConfigureAwait(false);
                }

                if (await FetchPageAsync(instance).ConfigureAwait(false) == FetchResult.Advanced)
                {
                    attempt = 0; // resets the backoff, so that the next page is fetched at once
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The node is stopping.
        }
        catch (Exception e)
        {
            host.Logger.FollowingFailed(e);
            lock (_gate)
            {
                EndFetching(instance);
            }
        }
    }

    private Task FetchUnannouncedAsync(NodeInstance instance) => TryFetchAllAsync(instance, () => !_hasCaughtUp);

    /// <summary>Fetches the changes that gossip has not announced yet. Returns false if a request fails, or if they are not needed any more.</summary>
    private async Task<bool> TryFetchAllAsync(NodeInstance instance, Func<bool> isNeeded)
    {
        var result = FetchResult.Advanced;
        while (result == FetchResult.Advanced && isNeeded())
        {
            result = await FetchPageAsync(instance).ConfigureAwait(false);
        }

        return result == FetchResult.Unchanged;
    }

    private async Task<FetchResult> FetchPageAsync(NodeInstance instance)
    {
        await _slots.WaitAsync(stopped).ConfigureAwait(false);
        try
        {
            InterestPosition position;
            lock (_gate)
            {
                position = _known.PositionOf(instance);
                _answered.Remove(instance);
            }

            var request = InterestFormat.Encode(0, position);
            var (target, answer) = await sender.Requests.RequestAsync(instance.Id, TopicMessage.GetInterests, request, Options, stopped)
                .ConfigureAwait(false);
            if (target != instance || InterestFormat.Read(answer) is not { } page)
            {
                host.Logger.FetchFailed(instance, target == instance ? answer.Outcome : SendOutcome.Left, answer.Error);
                return FetchResult.Failed;
            }

            lock (_gate)
            {
                if (IsMember(instance))
                {
                    _known.Apply(instance, page);
                    _answered.Add(instance);
                }

                if (_known.PositionOf(instance) == position)
                {
                    return FetchResult.Unchanged;
                }
            }

            Interlocked.Increment(ref _fetchedPages);
            return FetchResult.Advanced;
        }
        finally
        {
            _slots.Release();
        }
    }

    /// <summary>
    /// Ends fetching from a member and returns true if its latest version is known, or it is neither alive nor suspected. A later view change restarts
    /// fetching if needed.
    /// </summary>
    private bool TryFinishFetching(NodeInstance instance)
    {
        lock (_gate)
        {
            if (host.View.Find(instance.Id) is { } member && member.Instance == instance && IsBehind(member))
            {
                return false;
            }

            EndFetching(instance);
            return true;
        }
    }

    private void EndFetching(NodeInstance instance)
    {
        if (_fetching.Remove(instance, out var fetching))
        {
            fetching.SetResult();
        }
    }

    private bool IsBehind(ClusterMember member) =>
        !member.IsLocal
        && !_replaced.Contains(member.Instance)
        && member.State is MemberState.Alive or MemberState.Suspect
        && member.SystemMetadata.TryGetValue(MetadataKey, out MetadataValue reported)
        && reported.TryGet(out ulong version)
        && version > _known.PositionOf(member.Instance).Version;

    private bool IsMember(NodeInstance instance) => IsPresent(instance) && !_replaced.Contains(instance);

    private bool IsPresent(NodeInstance instance) =>
        silos.Routing.View.Find(instance.Id) is { IsPresent: true, IsLocal: false } member && member.Instance == instance;
}
