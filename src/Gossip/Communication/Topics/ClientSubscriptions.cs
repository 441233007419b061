using System.Collections.Immutable;
using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;

namespace Gossip.Topics;

/// <summary>
/// The client side of subscribing through a proxy. A client is not in the members' views, so it sends its subscriptions to one member, the proxy. The
/// proxy subscribes on the client's behalf and forwards publications to it. The client renews its subscriptions periodically, and switches to another
/// member if the proxy fails or stops.
/// </summary>
internal sealed class ClientSubscriptions(INodeContext host, MessageSender sender, LocalSubscriptions local, ProxyReceiver intake, CancellationToken stopped)
{
    private static readonly TimeSpan RenewPeriod = ClientProxies.Lease / 5;

    /// <summary>The longest time that the withdrawal of all subscriptions may delay a shutdown.</summary>
    private static readonly TimeSpan WithdrawTimeout = TimeSpan.FromSeconds(1);
    private static readonly RequestOptions Options = new() { Timeout = TimeSpan.FromSeconds(2), FailsFast = true };

    /// <summary>How long a move waits for all members to confirm. After that it is enough that the successor has the subscriptions.</summary>
    private static readonly TimeSpan MoveConfirmationTimeout = TimeSpan.FromSeconds(1);

    private readonly VersionWaiters _waiters = new(host.TimeProvider, stopped);
    private readonly HashSet<NodeId> _failedProxies = [];
    private HashSet<NodeId> _successors = []; // the members that a stopping proxy has named, and that have not failed since
    private TaskCompletionSource _changed = CreateSignal();
    private TaskCompletionSource _proxyGone = CreateSignal(); // replaced before each request
    private InterestRecipient? _proxy;
    private ulong _confirmedVersion;
    private bool _isRunning;
    private bool _isWithdrawing;
    private int _failedRounds;

    /// <summary>Waits until the proxy, and every member that the proxy considers alive, has the given version of the subscriptions.</summary>
    /// <returns>
    /// Empty on success. Otherwise one element: the proxy that did not confirm in time, or the default value (generation 0) if there was no proxy.
    /// </returns>
    /// <exception cref="OperationCanceledException">The caller cancelled.</exception>
    /// <exception cref="GossipStoppedException">The node is stopping.</exception>
    public async Task<ImmutableArray<NodeInstance>> AnnounceAsync(ulong version, TimeSpan timeout, CancellationToken cancellationToken) =>
        await _waiters.WaitAsync(version, timeout, EnsureRunning, cancellationToken).ConfigureAwait(false) ? [] : [Proxy];

    /// <summary>
    /// Withdraws all subscriptions before a shutdown, and waits briefly for all members to confirm the withdrawal. Publications can arrive until the task
    /// completes, so handlers must keep running until then. Never throws.
    /// </summary>
    public async Task WithdrawAllAsync(CancellationToken deadline)
    {
        lock (Gate)
        {
            if (!_isRunning || !IsPresent(Proxy))
            {
                return;
            }

            _isWithdrawing = true;
        }

        await ((Task)AnnounceAsync(Version, WithdrawTimeout, deadline)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>The last member that refused to be the proxy, and its reason, as text. Null if a member has accepted since then.</summary>
    public string? LastRefusal { get; private set; }

    /// <summary>Subscribes through another member, because the proxy stops. Replies with that member, or with none if all have refused.</summary>
    public async ValueTask<MessagePayload> OnMoveAsync(MessageContext context, CancellationToken cancellationToken)
    {
        var successors = MemberList.ReadOrRefuse(context);
        var startedAt = host.TimeProvider.GetInstant();
        lock (Gate)
        {
            if (!_isRunning || _isWithdrawing || !IsProxy(context.Sender))
            {
                return MessagePayload.Empty;
            }

            intake.BeginMove(context.Sender);
            _successors = [.. successors.Where(id => !intake.IsFormer(host.View.Find(id)?.Instance ?? default))];
            _confirmedVersion = 0;
            Volatile.Write(ref _proxy, null);
        }

        var version = Version;
        while (true)
        {
            await AnnounceAsync(version, RetrySchedule.AfterFailure(1), cancellationToken).ConfigureAwait(false);
            lock (Gate)
            {
                var successorHasAll = _proxy?.Position.Version >= version;
                if (_confirmedVersion >= version || (successorHasAll && host.TimeProvider.Since(startedAt) >= MoveConfirmationTimeout))
                {
                    return MemberList.Encode([Proxy.Id]);
                }

                if (_successors.Count == 0)
                {
                    return MessagePayload.Empty;
                }
            }
        }
    }

    public bool IsProxy(NodeInstance member) => member == Proxy;

    /// <summary>Handles a change of the cluster view. If the proxy has left or died, another one is chosen.</summary>
    public void Refresh()
    {
        lock (Gate)
        {
            if (_isRunning && !IsPresent(Proxy))
            {
                _successors.Remove(Proxy.Id);
                _proxyGone.TrySetResult();
                SignalChange();
            }
        }
    }

    private Lock Gate => _waiters.Gate;

    private NodeInstance Proxy => Volatile.Read(ref _proxy)?.Node ?? default;

    /// <summary>The version to announce. At shutdown it is raised by one, so that the withdrawal replaces all earlier versions.</summary>
    private ulong Version => local.Version + (_isWithdrawing ? 1UL : 0UL);

    private TimeSpan RetryPause => RetrySchedule.AfterFailure(1 + Volatile.Read(ref _failedRounds));

    private static TaskCompletionSource CreateSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void EnsureRunning()
    {
        lock (Gate)
        {
            _waiters.Release(_confirmedVersion);
            SignalChange();
            if (_isRunning)
            {
                return;
            }

            _isRunning = true;
        }

        _ = RunAsync();
    }

    private void SignalChange()
    {
        _changed.TrySetResult();
        _changed = CreateSignal();
    }

    private async Task RunAsync()
    {
        try
        {
            while (TryBeginIteration(out var proxy, out var changed))
            {
                var pause = proxy is null ? RetryPause : await SendWhilePresentAsync(proxy).ConfigureAwait(false);
                await changed.WaitAsync(pause, host.TimeProvider, stopped).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                stopped.ThrowIfCancellationRequested();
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
                _isRunning = false; // the next announcement restarts the loop
            }
        }
    }

    /// <summary>Chooses a new proxy if the current one has failed, left or died. Returns false when there is nothing to renew or withdraw.</summary>
    private bool TryBeginIteration(out InterestRecipient? proxy, out Task changed)
    {
        lock (Gate)
        {
            changed = _changed.Task;
            proxy = null;
            if ((_isWithdrawing || local.Count == 0) && _confirmedVersion >= Version)
            {
                _isRunning = false;
                return false;
            }

            if (_failedProxies.Contains(Proxy.Id) || !IsPresent(Proxy))
            {
                _confirmedVersion = 0;
                Volatile.Write(ref _proxy, ChooseProxy());
            }

            _proxyGone = CreateSignal();
            proxy = _proxy;
            return true;
        }
    }

    private bool IsCandidate(ClusterMember member) => member is { IsLocal: false, State: MemberState.Alive } && !intake.IsFormer(member.Instance);

    private InterestRecipient? ChooseProxy()
    {
        var candidates = host.View.Members.Where(member => IsCandidate(member) && !_failedProxies.Contains(member.Id)).ToArray();
        if (candidates.Length == 0)
        {
            if (_failedProxies.Count > 0)
            {
                _failedRounds++;
            }

            _failedProxies.Clear(); // every member has failed, so the next round tries all of them again
            return null;
        }

        var chosen = candidates[(uint)host.Self.Id.GetHashCode() % (uint)candidates.Length]; // spreads clients over the members
        return new(chosen.Instance);
    }

    /// <summary>A leaving member answers nothing once it has drained. The request's timeout would outlast the handover of the former proxy.</summary>
    private async Task<TimeSpan> SendWhilePresentAsync(InterestRecipient proxy)
    {
        var sending = SendAsync(proxy);
        await Task.WhenAny(sending, _proxyGone.Task).ConfigureAwait(false);
        return sending.IsCompleted ? await sending.ConfigureAwait(false) : TimeSpan.Zero;
    }

    /// <summary>Sends the next page to the proxy, which also renews the subscriptions. Returns the time until the next request.</summary>
    private async Task<TimeSpan> SendAsync(InterestRecipient proxy)
    {
        var version = Version;
        var page = _isWithdrawing ? new InterestPage(version, []) : local.NextPage(proxy);
        var type = page.IsChanges ? TopicMessage.ClientInterestChanges : TopicMessage.ClientInterests;
        var (target, answer) = await sender.Requests.RequestAsync(proxy.Node.Id, type, InterestFormat.Encode(page), Options, stopped).ConfigureAwait(false);
        if (answer.Outcome == SendOutcome.Refused)
        {
            local.ForgetList(); // the cached list may hold the subscription that exceeds the proxy's limit
        }

        lock (Gate)
        {
            if (proxy != _proxy)
            {
                return TimeSpan.Zero; // the proxy has changed meanwhile
            }

            if (page.IsChanges && answer.Outcome == SendOutcome.Refused)
            {
                proxy.OnChangesRefused(); // the proxy may lack earlier changes
                return RetryPause;
            }

            if (target != proxy.Node || InterestFormat.Read(answer) is not { } reply)
            {
                _failedProxies.Add(proxy.Node.Id);
                _successors.Remove(proxy.Node.Id);
                if (answer is { Outcome: SendOutcome.Refused, Error: { } reason })
                {
                    LastRefusal = $"{proxy.Node} refused: {reason}";
                }

                host.Logger.ProxyLost(proxy.Node, answer.Outcome, answer.Error);
                return RetryPause;
            }

            var hasAdvanced = proxy.OnReply(page, reply.Position ?? default);
            LastRefusal = null;
            _failedProxies.Clear();
            _failedRounds = 0;
            _confirmedVersion = Math.Max(_confirmedVersion, reply.Version);
            _waiters.Release(_confirmedVersion);
            if (reply.Version >= version)
            {
                return RenewPeriod;
            }

            var isReadyForNextPage = hasAdvanced && proxy.Position.Version < version;
            return isReadyForNextPage ? TimeSpan.Zero : RetryPause;
        }
    }

    private bool IsPresent(NodeInstance member) =>
        host.View.Find(member.Id) is { State: MemberState.Alive or MemberState.Suspect } known && known.Instance == member;
}
