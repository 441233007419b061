using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using Gossip.Messaging;
using Gossip.Runtime;

namespace Gossip.Topics;

/// <summary>
/// Announces this node's subscriptions to the other members. It sends pages directly to each alive member until that member has confirmed them all. A
/// member that is not reached this way learns the version number by gossip, and then fetches the subscriptions (<see cref="InterestTracker"/>).
/// </summary>
[SuppressMessage("Reliability", "CA1001", Justification = "The semaphore has no wait handle, so there is nothing to release. Late calls may still use it.")]
internal sealed class InterestAnnouncer(INodeContext host, MessageSender sender, LocalSubscriptions local, CancellationToken stopped)
{
    private static readonly RequestOptions Options = new() { Timeout = TimeSpan.FromSeconds(1) };

    private readonly VersionWaiters _waiters = new(host.TimeProvider, stopped);
    private readonly Dictionary<NodeInstance, InterestRecipient> _recipients = [];
    private readonly HashSet<InterestRecipient> _sending = [];
    private readonly SemaphoreSlim _gossipLock = new(1, 1);
    private NodeInstance _self;
    private ulong _gossipedVersion;

    private Lock Gate => _waiters.Gate;

    /// <summary>Waits until all other alive members have confirmed the given version of the subscriptions, or a later one.</summary>
    /// <returns>The members that did not confirm in time.</returns>
    /// <exception cref="OperationCanceledException">The caller cancelled.</exception>
    /// <exception cref="GossipStoppedException">The node is stopping.</exception>
    public async Task<ImmutableArray<NodeInstance>> AnnounceAsync(ulong version, TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (await _waiters.WaitAsync(version, timeout, Refresh, cancellationToken).ConfigureAwait(false))
        {
            return [];
        }

        lock (Gate)
        {
            return [.. GetRecipients().Where(recipient => recipient.Position.Version < version).Select(static recipient => recipient.Node)];
        }
    }

    /// <summary>Announces the latest version by gossip.</summary>
    /// <exception cref="MetadataLimitException">The node's metadata has no room for the version.</exception>
    /// <exception cref="OperationCanceledException">The caller cancelled.</exception>
    public async Task GossipVersionAsync(CancellationToken cancellationToken)
    {
        if (local.Version <= Volatile.Read(ref _gossipedVersion))
        {
            return;
        }

        await _gossipLock.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            var version = local.Version;
            if (version > _gossipedVersion)
            {
                await host.AnnounceAsync(InterestTracker.MetadataKey, version, cancellationToken).ConfigureAwait(false);
                Volatile.Write(ref _gossipedVersion, version);
            }
        }
        finally
        {
            _gossipLock.Release();
        }
    }

    /// <summary>Answers a request for this node's subscriptions with the page that the requester needs next.</summary>
    public MessagePayload OnRequest(MessageContext context)
    {
        var request = InterestFormat.ReadOrRefuse(context, host.Logger);
        var requester = new InterestRecipient(context.Sender, request.Position ?? default);
        return InterestFormat.Encode(local.NextPage(requester));
    }

    /// <summary>Completes the announcements that all alive members have confirmed, and starts sending to the members that are behind.</summary>
    public void Refresh()
    {
        List<InterestRecipient> behind = [];
        lock (Gate)
        {
            var awaited = _waiters.Awaited;
            var confirmed = ulong.MaxValue;
            if (awaited == 0)
            {
                return;
            }

            foreach (var recipient in GetRecipients())
            {
                confirmed = Math.Min(confirmed, recipient.Position.Version);
                if (recipient.Position.Version < awaited && _sending.Add(recipient))
                {
                    behind.Add(recipient);
                }
            }

            _waiters.Release(confirmed);
        }

        foreach (var recipient in behind)
        {
            _ = SendAsync(recipient);
        }
    }

    /// <summary>Gets one recipient for each other alive member.</summary>
    private Dictionary<NodeInstance, InterestRecipient>.ValueCollection GetRecipients()
    {
        var view = host.View;
        if (view.Local.Instance != _self)
        {
            // This node has a new generation, and the confirmations were for the previous one.
            _self = view.Local.Instance;
            _recipients.Clear();
        }

        foreach (var instance in _recipients.Keys)
        {
            if (!IsAlive(view, instance))
            {
                _recipients.Remove(instance);
            }
        }

        foreach (var member in view.Members)
        {
            if (member is { IsLocal: false, State: MemberState.Alive } && !_recipients.ContainsKey(member.Instance))
            {
                _recipients.Add(member.Instance, new(member.Instance));
            }
        }

        return _recipients.Values;
    }

    private async Task SendAsync(InterestRecipient recipient)
    {
        try
        {
            for (var attempt = 1; !TryFinishSending(recipient); attempt++)
            {
                if (attempt > 1)
                {
                    await Task.Delay(RetrySchedule.AfterFailure(attempt - 1), host.TimeProvider, stopped).ConfigureAwait(false);
                }

                var page = local.NextPage(recipient);
                var type = page.IsChanges ? TopicMessage.InterestChanges : TopicMessage.Interests;
                var (target, answer) = await sender.Requests.RequestAsync(recipient.Node.Id, type, InterestFormat.Encode(page), Options, stopped)
                    .ConfigureAwait(false);
                if (target == recipient.Node && InterestFormat.Read(answer) is { } reply)
                {
                    lock (Gate)
                    {
                        if (recipient.OnReply(page, reply.Position ?? default))
                        {
                            attempt = 0; // resets the backoff, so that the next page is sent at once
                        }
                    }

                    Refresh();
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
            lock (Gate)
            {
                _sending.Remove(recipient);
            }
        }
    }

    /// <summary>
    /// Ends sending to a member and returns true if it has confirmed every awaited version, or is no recipient any more. The next
    /// <see cref="Refresh"/> restarts sending.
    /// </summary>
    private bool TryFinishSending(InterestRecipient recipient)
    {
        lock (Gate)
        {
            if (recipient.Position.Version < _waiters.Awaited && _recipients.GetValueOrDefault(recipient.Node) == recipient)
            {
                return false;
            }

            _sending.Remove(recipient);
            return true;
        }
    }

    private static bool IsAlive(ClusterView view, NodeInstance instance) =>
        view.Find(instance.Id) is { State: MemberState.Alive } member && member.Instance == instance;
}
