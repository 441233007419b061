using System.Collections.Immutable;
using Gossip.Messaging;
using Gossip.Runtime;

namespace Gossip.Topics;

/// <summary>
/// The client side of subscribing through a proxy. A client is not in the members' views, so it sends its subscriptions to one member, the proxy. The
/// proxy subscribes on the client's behalf and forwards publications to it. The client renews its subscriptions periodically, and switches to another
/// member if the proxy fails.
/// </summary>
internal sealed class ClientSubscriptions(INodeContext host, MessageSender sender, LocalSubscriptions local, CancellationToken stopped)
{
    private static readonly TimeSpan RenewPeriod = ClientProxies.Lease / 5;

    /// <summary>The longest time that the withdrawal of all subscriptions may delay a shutdown.</summary>
    private static readonly TimeSpan WithdrawTimeout = TimeSpan.FromSeconds(1);
    private static readonly RequestOptions Options = new() { Timeout = TimeSpan.FromSeconds(2) };

    private readonly Lock _gate = new();
    private readonly HashSet<NodeId> _failedProxies = [];
    private TaskCompletionSource _changed = CreateSignal();
    private NodeInstance _proxy;
    private ulong _confirmedVersion;
    private ulong? _sentVersion; // the version that the proxy already has; only later changes need to be sent
    private bool _isRunning;
    private bool _isWithdrawing;
    private int _failedRounds;

    /// <summary>Waits until the proxy, and every member that the proxy considers alive, has the given version of the subscriptions.</summary>
    /// <returns>
    /// Empty on success. Otherwise one element: the proxy that did not confirm in time, or the default value (generation 0) if there was no proxy.
    /// </returns>
    /// <exception cref="OperationCanceledException">The caller cancelled.</exception>
    /// <exception cref="GossipStoppedException">The node is stopping.</exception>
    public async Task<ImmutableArray<NodeInstance>> AnnounceAsync(ulong version, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var timeoutCts = new CancellationTokenSource(timeout, host.TimeProvider);
        using var linkedCts = CancellationTokenSource.CreateLinkedTokenSource(timeoutCts.Token, cancellationToken, stopped);
        EnsureRunning();
        while (true)
        {
            Task changed;
            lock (_gate)
            {
                if (_confirmedVersion >= version)
                {
                    return [];
                }

                if (timeoutCts.IsCancellationRequested)
                {
                    return [_proxy];
                }

                changed = _changed.Task;
            }

            try
            {
                await changed.WaitAsync(linkedCts.Token).ConfigureAwait(false);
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

    /// <summary>
    /// Withdraws all subscriptions before a shutdown, and waits briefly for all members to confirm the withdrawal. Publications can arrive until the task
    /// completes, so handlers must keep running until then. Never throws.
    /// </summary>
    public async Task WithdrawAllAsync(CancellationToken deadline)
    {
        lock (_gate)
        {
            if (!_isRunning || !IsPresent(_proxy))
            {
                return;
            }

            _isWithdrawing = true;
        }

        await ((Task)AnnounceAsync(Version, WithdrawTimeout, deadline)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>The last member that refused to be the proxy, and its reason, as text. Null if a member has accepted since then.</summary>
    public string? LastRefusal { get; private set; }

    /// <summary>
    /// Whether a member is the current proxy. The client accepts publications only from that member, because a previous proxy may still be forwarding them,
    /// too.
    /// </summary>
    public bool IsProxy(NodeInstance member)
    {
        lock (_gate)
        {
            return member == _proxy;
        }
    }

    /// <summary>Handles a change of the cluster view. If the proxy has left or died, another one is chosen.</summary>
    public void OnViewChanged()
    {
        lock (_gate)
        {
            if (_isRunning && !IsPresent(_proxy))
            {
                SignalChange();
            }
        }
    }

    /// <summary>The version to announce. At shutdown it is raised by one, so that the withdrawal replaces all earlier versions.</summary>
    private ulong Version => local.Version + (_isWithdrawing ? 1UL : 0UL);

    private static TaskCompletionSource CreateSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private void EnsureRunning()
    {
        lock (_gate)
        {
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
                var pause = proxy is { } member && await SendAsync(member).ConfigureAwait(false)
                    ? RenewPeriod
                    : RetrySchedule.AfterFailure(1 + Volatile.Read(ref _failedRounds));
                var delay = Task.Delay(pause, host.TimeProvider, stopped);
                await (await Task.WhenAny(changed, delay).ConfigureAwait(false)).ConfigureAwait(false);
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
                _isRunning = false; // the next announcement restarts the loop
            }
        }
    }

    /// <summary>Chooses a new proxy if the current one has failed, left or died. Returns false when there is nothing to renew or withdraw.</summary>
    private bool TryBeginIteration(out NodeInstance? proxy, out Task changed)
    {
        lock (_gate)
        {
            changed = _changed.Task;
            proxy = null;
            if ((_isWithdrawing || local.Count == 0) && _confirmedVersion >= Version)
            {
                _isRunning = false;
                return false;
            }

            if (_failedProxies.Contains(_proxy.Id) || !IsPresent(_proxy))
            {
                (_confirmedVersion, _sentVersion) = (0, null);
                _proxy = ChooseProxy();
            }

            proxy = _proxy == default ? null : _proxy;
            return true;
        }
    }

    private NodeInstance ChooseProxy()
    {
        var candidates = host.View.Members
            .Where(member => member is { IsLocal: false, State: MemberState.Alive } && !_failedProxies.Contains(member.Id))
            .ToArray();
        if (candidates.Length == 0)
        {
            _failedRounds += _failedProxies.Count > 0 ? 1 : 0;
            _failedProxies.Clear(); // every member has failed, so the next round tries all of them again
            return default;
        }

        return candidates[(uint)host.Self.Id.GetHashCode() % (uint)candidates.Length].Instance; // spreads clients over the members
    }

    /// <summary>Sends the subscriptions to the proxy. Returns true if the proxy reports that all members have confirmed them.</summary>
    private async Task<bool> SendAsync(NodeInstance proxy)
    {
        var version = Version;
        var changes = _sentVersion is { } sent && !_isWithdrawing && InterestAnnouncer.SupportsIncrementalChanges(host.View, proxy)
            ? local.EncodeChangesSince(sent)
            : null;
        var payload = MessagePayload.FromBytes(changes ?? (_isWithdrawing ? InterestFormat.EncodeVersion(version) : local.Encoded));
        var type = changes is null ? TopicMessage.ClientInterests : TopicMessage.ClientInterestChanges;
        var (target, answer) = await sender.RequestAsync(proxy.Id, type, payload, Options, stopped).ConfigureAwait(false);
        lock (_gate)
        {
            if (changes is not null && answer.Outcome == SendOutcome.Refused)
            {
                _sentVersion = null; // the proxy lacks earlier changes, so the next request carries all subscriptions
                return false;
            }

            if (target != proxy || answer.Outcome != SendOutcome.Handled || !InterestFormat.TryRead(answer.Reply.Encoded.Span, out var confirmed, out _))
            {
                _failedProxies.Add(proxy.Id);
                LastRefusal = answer is { Outcome: SendOutcome.Refused, Error: { } reason } ? $"{proxy} refused: {reason}" : LastRefusal;
                host.Logger.ProxyLost(proxy, answer.Outcome, answer.Error);
                return false;
            }

            _sentVersion = version;
            LastRefusal = null;
            _failedProxies.Clear();
            _failedRounds = 0;
            if (confirmed > _confirmedVersion)
            {
                _confirmedVersion = confirmed;
                SignalChange();
            }

            return confirmed >= version;
        }
    }

    private bool IsPresent(NodeInstance member) =>
        host.View.Find(member.Id) is { State: MemberState.Alive or MemberState.Suspect } known && known.Instance == member;
}
