using System.Diagnostics.CodeAnalysis;
using Gossip.Messaging;
using Gossip.Runtime;

namespace Gossip.Topics;

/// <summary>
/// Tracks the subscriptions (interests) of the other members. Each member gossips the version number of its subscriptions. If this node's copy is
/// older, it fetches the subscriptions from that member. Every member therefore catches up eventually, even if messages are lost.
/// </summary>
[SuppressMessage("Reliability", "CA1001", Justification = "The semaphore has no wait handle, so there is nothing to release. Late calls may still use it.")]
internal sealed class InterestTracker(INodeContext host, MessageSender sender, CancellationToken stopped)
{
    /// <summary>The key of the system metadata entry in which a node announces the version of its subscriptions.</summary>
    public const string FactKey = "topics";

    /// <summary>The maximum number of concurrent fetches. The limit keeps a node that joins a large cluster from being flooded with replies.</summary>
    private const int MaxConcurrentFetches = 16;

    private static readonly RequestOptions Options = new() { Timeout = TimeSpan.FromSeconds(1) };

    private readonly Lock _gate = new();
    private readonly KnownInterests _known = new();
    private readonly Dictionary<NodeInstance, TaskCompletionSource> _fetching = [];
    private readonly SemaphoreSlim _slots = new(MaxConcurrentFetches, MaxConcurrentFetches);
    private bool _isRefreshing;
    private bool _hasChanged;
    private volatile bool _hasCaughtUp;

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
    /// answer, the wait ends after the request timeout (1 s) or after <paramref name="maxWait"/>, whichever is shorter.
    /// </summary>
    public ValueTask CatchUpAsync(TimeSpan maxWait, CancellationToken cancellationToken) =>
        _hasCaughtUp ? default : new(WaitForInitialFetchAsync(maxWait < Options.Timeout ? maxWait : Options.Timeout, cancellationToken));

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

    /// <summary>Handles a member's complete list of subscriptions. Replies with the version that this node has afterwards.</summary>
    public MessagePayload OnInterests(MessageContext context) =>
        InterestFormat.TryRead(context.Payload.Encoded.Span, out var version, out var interests)
            ? Apply(context.Sender, sender => _known.Apply(sender, version, interests))
            : throw Malformed(context.Sender);

    /// <summary>
    /// Handles the latest changes to a member's subscriptions. If this node has missed earlier changes, it replies with its older version, and the
    /// member then sends all subscriptions.
    /// </summary>
    public MessagePayload OnChanges(MessageContext context) =>
        InterestFormat.TryReadChanges(context.Payload.Encoded.Span, out var version, out var changes)
            ? Apply(context.Sender, sender => _known.ApplyChanges(sender, version, changes))
            : throw Malformed(context.Sender);

    /// <summary>Handles a change of the cluster view. The work runs on the thread pool, because the caller must not be blocked.</summary>
    public void OnViewChanged()
    {
        lock (_gate)
        {
            _hasChanged = true;
            if (_isRefreshing || stopped.IsCancellationRequested)
            {
                return;
            }

            _isRefreshing = true;
        }

        ThreadPool.UnsafeQueueUserWorkItem(static tracker => tracker.Refresh(), this, preferLocal: false);
    }

    private async Task WaitForInitialFetchAsync(TimeSpan maxWait, CancellationToken cancellationToken)
    {
        var view = host.View;
        RefreshFrom(view);
        Task[] running;
        NodeInstance[] others;
        lock (_gate)
        {
            running = [.. _fetching.Values.Select(static fetching => fetching.Task)];
            others = [.. view.Members.Select(static member => member.Instance)
                .Where(member => IsMember(member) && !_fetching.ContainsKey(member) && _known.VersionOf(member) == 0)];
        }

        // Gossip about a new subscription may not have reached this node yet, so members with no known subscriptions are asked, too.
        await Task.WhenAll(running.Concat(others.Select(FetchOnceAsync)))
            .WaitAsync(maxWait, host.TimeProvider, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        _hasCaughtUp = true;
    }

    private AnswerException Malformed(NodeInstance sender)
    {
        host.Logger.MalformedInterests(sender);
        return new AnswerException(Answer.Refused("malformed interests"));
    }

    private MessagePayload Apply(NodeInstance sender, Action<NodeInstance> apply)
    {
        lock (_gate)
        {
            if (!IsMember(sender))
            {
                throw new AnswerException(Answer.Refused("the sender is not a known member"));
            }

            apply(sender);
            return MessagePayload.FromBytes(InterestFormat.EncodeVersion(_known.VersionOf(sender)));
        }
    }

    private void Refresh()
    {
        try
        {
            while (true)
            {
                lock (_gate)
                {
                    if (!_hasChanged)
                    {
                        _isRefreshing = false;
                        return;
                    }

                    _hasChanged = false;
                }

                RefreshFrom(host.View);
            }
        }
        catch (Exception e)
        {
            host.Logger.FollowingFailed(e);
            lock (_gate)
            {
                _isRefreshing = false; // the next view change restarts the refresh
            }
        }
    }

    private void RefreshFrom(ClusterView view)
    {
        List<NodeInstance> toFetch = [];
        lock (_gate)
        {
            _known.RetainOnly(IsMember);
            foreach (var member in view.Members)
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

                var answer = await RequestInterestsAsync(instance).ConfigureAwait(false);
                if (!TryApplyReply(instance, answer))
                {
                    host.Logger.FetchFailed(instance, answer.Outcome, answer.Error);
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

    private async Task FetchOnceAsync(NodeInstance instance) => TryApplyReply(instance, await RequestInterestsAsync(instance).ConfigureAwait(false));

    private async Task<Answer> RequestInterestsAsync(NodeInstance instance)
    {
        await _slots.WaitAsync(stopped).ConfigureAwait(false);
        try
        {
            var (target, answer) = await sender.RequestAsync(instance.Id, TopicMessage.GetInterests, MessagePayload.Empty, Options, stopped)
                .ConfigureAwait(false);
            return target == instance ? answer : new Answer(SendOutcome.Left);
        }
        finally
        {
            _slots.Release();
        }
    }

    private bool TryApplyReply(NodeInstance instance, in Answer answer)
    {
        if (answer.Outcome != SendOutcome.Handled || !InterestFormat.TryRead(answer.Reply.Encoded.Span, out var version, out var interests))
        {
            return false;
        }

        lock (_gate)
        {
            if (IsMember(instance))
            {
                _known.Apply(instance, version, interests);
            }
        }

        return true;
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
        && member.State is MemberState.Alive or MemberState.Suspect
        && member.SystemFacts.TryGetValue(FactKey, out MetadataValue reported)
        && reported.TryGet(out ulong version)
        && version > _known.VersionOf(member.Instance);

    private bool IsMember(NodeInstance instance) => host.View.Find(instance.Id) is { IsPresent: true, IsLocal: false } member && member.Instance == instance;
}
