using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Gossip.Engine;
using Gossip.Messaging;
using Gossip.Runtime;

namespace Gossip.Topics;

/// <summary>
/// Announces this node's subscriptions to the other members. It sends the subscriptions directly to each alive member until that member confirms them. A
/// member that is not reached this way learns the version number by gossip, and then fetches the subscriptions (<see cref="InterestTracker"/>).
/// </summary>
[SuppressMessage("Reliability", "CA1001", Justification = "The semaphore has no wait handle, so there is nothing to release. Late calls may still use it.")]
internal sealed class InterestAnnouncer(INodeContext host, MessageSender sender, LocalSubscriptions local, CancellationToken stopped)
{
    private static readonly RequestOptions Options = new() { Timeout = TimeSpan.FromSeconds(1) };

    private readonly Lock _gate = new();
    private readonly Dictionary<NodeInstance, ulong> _confirmedVersions = [];
    private readonly HashSet<NodeInstance> _sending = [];
    private readonly SemaphoreSlim _gossipLock = new(1, 1);
    private TaskCompletionSource _progress = CreateSignal();
    private NodeInstance _self;
    private ulong _gossipedVersion;
    private ulong _awaitedVersion;
    private int _waiterCount;

    /// <summary>Waits until all other alive members have confirmed the given version of the subscriptions, or a later one.</summary>
    /// <returns>The members that did not confirm in time.</returns>
    /// <exception cref="OperationCanceledException">The caller cancelled.</exception>
    /// <exception cref="GossipStoppedException">The node is stopping.</exception>
    public async Task<ImmutableArray<NodeInstance>> AnnounceAsync(ulong version, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var timeoutCts = new CancellationTokenSource(timeout, host.TimeProvider);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(timeoutCts.Token, cancellationToken, stopped);
        lock (_gate)
        {
            _waiterCount++;
            _awaitedVersion = Math.Max(_awaitedVersion, version);
        }

        try
        {
            while (true)
            {
                var (missing, progress) = FindMissing(version);
                if (missing.IsEmpty || timeoutCts.IsCancellationRequested)
                {
                    return missing;
                }

                try
                {
                    await progress.WaitAsync(linkedCts.Token).ConfigureAwait(false);
                }
                catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
                {
                    if (stopped.IsCancellationRequested)
                    {
                        throw new GossipStoppedException();
                    }
                }
            }
        }
        finally
        {
            lock (_gate)
            {
                _waiterCount--;
            }
        }
    }

    /// <summary>Announces the latest version by gossip.</summary>
    /// <exception cref="MetadataLimitException">The node's metadata has no room for the version.</exception>
    /// <exception cref="OperationCanceledException">The caller cancelled.</exception>
    public async Task GossipVersionAsync(CancellationToken cancellationToken)
    {
        await _gossipLock.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            var version = local.Version;
            if (version > _gossipedVersion)
            {
                await host.AnnounceAsync(InterestTracker.FactKey, version, cancellationToken).ConfigureAwait(false);
                _gossipedVersion = version;
            }
        }
        finally
        {
            _gossipLock.Release();
        }
    }

    /// <summary>Handles a change of the cluster view. Waiting announcements check again which members still have to confirm.</summary>
    public void OnViewChanged()
    {
        lock (_gate)
        {
            if (_waiterCount > 0)
            {
                Progress();
            }
        }
    }

    private static TaskCompletionSource CreateSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void Progress()
    {
        _progress.TrySetResult();
        _progress = CreateSignal();
    }

    /// <summary>
    /// Gets the members that have not confirmed a version, and starts sending to them. Also returns a task that completes when the set of those members may
    /// have changed.
    /// </summary>
    private (ImmutableArray<NodeInstance> Missing, Task Progress) FindMissing(ulong version)
    {
        var missing = ImmutableArray.CreateBuilder<NodeInstance>();
        List<NodeInstance> newTargets = [];
        Task progress;
        lock (_gate)
        {
            var view = host.View;
            if (view.Local.Instance != _self)
            {
                // This node has a new generation, and the confirmations were for the previous one.
                _self = view.Local.Instance;
                _confirmedVersions.Clear();
            }

            foreach (var gone in _confirmedVersions.Keys.Where(instance => !IsAlive(view, instance)).ToArray())
            {
                _confirmedVersions.Remove(gone);
            }

            foreach (var member in view.Members)
            {
                if (member is { IsLocal: false, State: MemberState.Alive } && _confirmedVersions.GetValueOrDefault(member.Instance) < version)
                {
                    missing.Add(member.Instance);
                    if (_sending.Add(member.Instance))
                    {
                        newTargets.Add(member.Instance);
                    }
                }
            }

            progress = _progress.Task;
        }

        foreach (var instance in newTargets)
        {
            _ = SendAsync(instance);
        }

        return (missing.DrainToImmutable(), progress);
    }

    private async Task SendAsync(NodeInstance instance)
    {
        try
        {
            ulong? reportedVersion = null; // the version in the member's last reply; it decreases if the member has forgotten this node
            var useIncremental = SupportsIncrementalChanges(host.View, instance);
            for (var attempt = 1; !TryFinishSending(instance, out var confirmed); attempt++)
            {
                if (attempt > 1)
                {
                    await Task.Delay(RetrySchedule.AfterFailure(attempt - 1), host.TimeProvider, stopped).ConfigureAwait(false);
                }

                var self = host.View.Local.Instance;
                var changes = useIncremental ? local.EncodeChangesSince(reportedVersion ?? confirmed) : null;
                var type = changes is null ? TopicMessage.Interests : TopicMessage.InterestChanges;
                var payload = MessagePayload.FromBytes(changes ?? local.Encoded);
                var (target, answer) = await sender.RequestAsync(instance.Id, type, payload, Options, stopped).ConfigureAwait(false);
                if (target == instance && answer.Outcome == SendOutcome.Handled && InterestFormat.TryRead(answer.Reply.Encoded.Span, out var version, out _))
                {
                    // If the member's version did not advance, it ignored the changes, so send the full list next. A member can ignore valid changes,
                    // because its check of the subscription limits counts the additions without subtracting the removals.
                    useIncremental = SupportsIncrementalChanges(host.View, instance) && (changes is null || version > (reportedVersion ?? confirmed));
                    reportedVersion = version;
                    if (RecordConfirmation(instance, self, version))
                    {
                        attempt = 0; // resets the backoff, so that later changes are sent at once
                    }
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
                _sending.Remove(instance);
            }
        }
    }

    /// <summary>
    /// Whether a node accepts incremental changes to subscriptions. Nodes that run version 0.1 of the library accept only the complete list.
    /// </summary>
    public static bool SupportsIncrementalChanges(ClusterView view, NodeInstance instance) =>
        view.Find(instance.Id)?.Features.Contains(FeatureNames.InterestChanges, StringComparer.Ordinal) == true;

    /// <summary>
    /// Records the version that a member has confirmed. Returns false if the confirmation is not new, or is for an earlier generation of this node.
    /// </summary>
    private bool RecordConfirmation(NodeInstance member, NodeInstance self, ulong version)
    {
        lock (_gate)
        {
            if (self != _self || version <= _confirmedVersions.GetValueOrDefault(member))
            {
                return false;
            }

            _confirmedVersions[member] = version;
            Progress();
            return true;
        }
    }

    /// <summary>
    /// Ends sending to a member and returns true if no caller is waiting, the member is not alive, or it has confirmed every awaited version. The next
    /// <see cref="AnnounceAsync"/> restarts sending.
    /// </summary>
    private bool TryFinishSending(NodeInstance instance, out ulong confirmed)
    {
        lock (_gate)
        {
            confirmed = _confirmedVersions.GetValueOrDefault(instance);
            if (_waiterCount > 0 && IsAlive(host.View, instance) && confirmed < _awaitedVersion)
            {
                return false;
            }

            _sending.Remove(instance);
            return true;
        }
    }

    private static bool IsAlive(ClusterView view, NodeInstance instance) =>
        view.Find(instance.Id) is { State: MemberState.Alive } member && member.Instance == instance;
}
