using System.Collections.Concurrent;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Silos;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// Keeps a <see cref="LanePeer"/> for each node with which this node exchanges messages, and shares the slots for calls among them. Thread-safe.
/// </summary>
internal sealed class LaneTable(
    INodeContext host, SiloDirectory silos, Relay relay, MessagingCounters counters, BackgroundWorkTracker backgroundWork, FlowLimits limits)
{
    /// <summary>
    /// The largest number of peers that are kept for nodes outside the cluster view: clients, former members, and members not yet seen. At
    /// the limit, up to an eighth of these peers are evicted, the disconnected and longest idle first.
    /// If an evicted node resends a frame, the frame could be handled twice.
    /// </summary>
    private const int MaxNonMemberPeers = 8192;

    private readonly ConcurrentDictionary<NodeId, LanePeer> _peers = new();
    private readonly ConcurrentQueue<LaneDriver> _starved = new(); // lanes with calls that are waiting for a slot
    private readonly Lock _gate = new(); // taken to add or remove a peer
    private readonly RetiredLanes _retired = new(MaxNonMemberPeers);
    private Answer? _closeReason;
    private int _isServingStarved;
    private TaskCompletionSource? _idle;

    public INodeContext Host => host;

    public RoutingSnapshot Routing => silos.Routing;

    public Relay Relay => relay;

    public LaneContext Context { get; } = new(limits, counters)
    {
        Describe = node => silos.Routing.Describe(node),
        DescribeSilence = node => silos.FindSilent(node)?.ToString(),
    };

    /// <summary>Limits the warnings about dropped replies.</summary>
    public Throttle ReplyWarnings { get; } = new(host.TimeProvider, TimeSpan.FromMinutes(1));

    public BackgroundWorkTracker BackgroundWork => backgroundWork;

    /// <summary>Resumes the callers whose calls have ended.</summary>
    public OrderedWorkQueue Callers { get; } = new(host.ThreadTime) { WatchdogDelay = BlockedThreadTimer.DelayAt };

    public WriteCoalescer Scheduled { get; } =
        new(host.ThreadTime, static marker => ThreadPool.UnsafeQueueUserWorkItem(marker, preferLocal: true), host.Defer);

    public Instant Now => host.TimeProvider.GetInstant();

    /// <summary>The number of calls that wait for their outcome.</summary>
    public int Count => _peers.Values.Sum(static peer => peer.Count);

    public int KnownPeers => _peers.Count;

    public IEnumerable<NodeId> Peers => _peers.Keys.Order();

    /// <summary>Gets the peer for a recipient. Returns null for an outdated generation of a client, or when no more clients can be kept.</summary>
    public LanePeer? Find(in Target.Recipient recipient)
    {
        if (recipient.IsClient)
        {
            return GetOrAdmitPeer(recipient.Instance);
        }

        if (_peers.TryGetValue(recipient.Instance.Id, out var peer) && peer.Instance == recipient.Instance)
        {
            return peer;
        }

        return recipient.Member is not null ? GetOrCreatePeer(recipient.Instance) : null;
    }

    public RelayPathProber? FindPaths(NodeInstance node) => _peers.TryGetValue(node.Id, out var peer) && peer.Instance == node ? peer.Lane.Paths : null;

    /// <summary>Handles a packet that begins with the header of a lane.</summary>
    public void OnPacket(in MessageOrigin origin, ReadOnlySpan<byte> header, ReadOnlySpan<byte> messages, MessageIntake intake)
    {
        if (!LaneHeader.TryRead(header, out var lane) || origin.Connection is null || origin.Sender.Id == host.Self.Id)
        {
            Context.Counters.Dropped.Add();
        }
        else if (lane.Target != host.Self)
        {
            RefuseWrongTarget(origin, lane);
        }
        else if (lane.IsRefusal && _peers.TryGetValue(origin.Sender.Id, out var former) && former.Instance.Generation < origin.Sender.Generation)
        {
            former.OnRestarted(lane);
        }
        else if (!origin.IsSenderGone && GetOrAdmitPeer(origin.Sender) is { } peer)
        {
            if (lane.Probe == PathProbe.None)
            {
                peer.Reader.OnPacket(lane, origin with { Answers = peer, MayWait = lane.LetsMessagesWait }, messages, intake);
            }
            else
            {
                peer.Lane.Paths.OnProbe(lane.Probe, origin.Connection);
            }
        }
        else
        {
            Context.Counters.Dropped.Add();
        }
    }

    /// <summary>Handles a packet that could not be sent.</summary>
    public void OnFailure(ReadOnlySpan<byte> header)
    {
        if (LaneHeader.TryRead(header, out var lane) && _peers.TryGetValue(lane.Target.Id, out var peer) && peer.Instance == lane.Target)
        {
            peer.OnFailure(lane.Stamp);
        }
    }

    public void OnDisconnected(ITransportConnection connection)
    {
        ForEach(peer => peer.Lane.Route.Uses(connection), static peer => peer.OnDisconnected());
        TrimDisconnected(host.View);
    }

    /// <summary>
    /// Ends the calls to members that left, died or restarted. The peer of a member that left or died is kept, so that resent frames are still recognized as
    /// duplicates.
    /// </summary>
    public void OnRoutingChanged(RoutingSnapshot routing)
    {
        var view = routing.View;
        ForEach(peer => peer.IsSilent || routing.StateOf(peer.Instance).IsSilent, static peer => peer.FollowSilence());
        ForEach(peer => view.Find(peer.Instance.Id)?.Instance.Generation > peer.Instance.Generation, Remove);
        ForEach(peer => view.Find(peer.Instance.Id) is { IsPresent: false }, static peer => peer.Abandon());
        _ = TryMakeRoomForNonMember(); // members that were removed from the view count towards MaxNonMemberPeers
        TrimDisconnected(view);
    }

    /// <inheritdoc cref="INodeService.Forget"/>
    public void Forget(NodeInstance node)
    {
        LanePeer? peer;
        lock (_gate)
        {
            if (!_peers.TryGetValue(node.Id, out peer) || peer.Instance != node || !_retired.TryRetire(peer, Now))
            {
                return;
            }

            _peers.TryRemove(node.Id, out _);
        }

        peer.Close();
    }

    /// <summary>Completes when no call waits for its outcome.</summary>
    public Task WhenIdle()
    {
        lock (_gate)
        {
            // ReleaseSlots takes no lock. The fence ensures that either ReleaseSlots sees _idle, or this thread sees the released slots.
            var idle = _idle ??= new(TaskCreationOptions.RunContinuationsAsynchronously);
            Interlocked.MemoryBarrier();
            SignalWhenIdle();
            return idle.Task;
        }
    }

    /// <summary>
    /// Completes when the threads that read from the network have finished their current packets, including inline handlers. Taking each peer's reader lock
    /// once avoids having to count the packets in progress.
    /// </summary>
    public Task WhenReadersFinished() => Task.Run(() => ForEach(static _ => true, static peer => peer.Reader.WaitUntilIdle()));

    /// <summary>
    /// Resends the unacknowledged answers, and flushes the batched best-effort messages. Called at shutdown, because the node cannot send them later.
    /// </summary>
    public void SendRemaining() => ForEach(static _ => true, static peer =>
    {
        peer.ResendAnswers();
        peer.Datagrams.Flush();
    });

    /// <summary>Ends all calls as timed out, and accepts no more.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _closeReason = Answer.Stopped;
        }

        ForEach(static _ => true, peer => peer.Close(_closeReason));
    }

    public ITimer CreateTimer(TimerCallback callback, object state)
    {
        // Otherwise the timer would keep the async-local values of the first caller.
        using var flow = ExecutionContext.IsFlowSuppressed() ? default : ExecutionContext.SuppressFlow();
        return host.TimeProvider.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Queues a lane whose calls are waiting for a slot. The caller may hold that lane's lock.</summary>
    public void AddStarved(LaneDriver lane) => _starved.Enqueue(lane);

    /// <summary>Frees the slots of finished calls, and starts waiting calls. Called without a lock.</summary>
    public void ReleaseSlots(int count)
    {
        Context.ReturnSlots(count);
        while (Context.HasFreeSlot && !_starved.IsEmpty)
        {
            if (Interlocked.Exchange(ref _isServingStarved, 1) != 0)
            {
                return; // another thread serves the waiting peers, and checks again when it is done
            }

            while (Context.HasFreeSlot && _starved.TryDequeue(out var lane))
            {
                lane.StartWaiting();
            }

            Interlocked.Exchange(ref _isServingStarved, 0); // a full fence, so that the loop condition sees the work that other threads left for this thread
        }

        if (Volatile.Read(ref _idle) is not null)
        {
            SignalWhenIdle();
        }
    }

    /// <summary>Visits peers in the order of their ids. The dictionary has another order in each process, so a simulated run would not repeat.</summary>
    private void ForEach(Func<LanePeer, bool> condition, Action<LanePeer> visit)
    {
        foreach (var peer in _peers.Select(static pair => pair.Value).Where(condition).OrderBy(static peer => peer.Instance.Id))
        {
            visit(peer);
        }
    }

    /// <summary>
    /// Frees the spare memory of clients that have disconnected. Their sequence numbers stay, because a client can return. Without the numbers, its resent
    /// frame could be handled twice, and its late reply could be taken for that of a new request.
    /// </summary>
    private void TrimDisconnected(ClusterView view) =>
        ForEach(peer => view.IsUnknown(peer.Instance, host.Clients) && peer.HasSpareMemory, static peer => peer.Trim());

    private bool IsIdle => Context.AreAllSlotsFree && _starved.IsEmpty;

    private void SignalWhenIdle()
    {
        lock (_gate)
        {
            if (IsIdle)
            {
                _idle?.TrySetResult();
                _idle = null;
            }
        }
    }

    /// <summary>Refuses a packet that is addressed to a different generation or node. A packet that is itself a refusal gets no response.</summary>
    private void RefuseWrongTarget(in MessageOrigin origin, in LaneHeader lane)
    {
        if (lane.IsRefusal)
        {
            return;
        }

        Span<byte> packet = stackalloc byte[LaneFrame.HeaderRoom];
        host.Header().Write(packet);
        var writer = new WireWriter(packet[PacketHeader.Size..]);

        // The lowest lane number, for nodes that do not check RefusesTarget.
        new LaneHeader { Target = origin.Sender, Lane = 1, AckedLane = lane.Lane, Acked = lane.Number, IsRefusal = true }.Write(ref writer);
        origin.Connection!.TrySend(packet[..(PacketHeader.Size + writer.Position)]);
    }

    /// <summary>
    /// Finds or creates the peer for a node. A later generation replaces an earlier one. Returns null for an outdated generation, or when no more peers can
    /// be kept.
    /// </summary>
    private LanePeer? GetOrAdmitPeer(NodeInstance node)
    {
        if (_peers.TryGetValue(node.Id, out var peer) && peer.Instance == node)
        {
            return peer;
        }

        return peer?.Instance.Generation > node.Generation || (host.View.Find(node.Id) is null && !TryMakeRoomForNonMember())
            ? null
            : GetOrCreatePeer(node);
    }

    private bool TryMakeRoomForNonMember()
    {
        var view = host.View;
        if (_peers.Count < view.Members.Length + MaxNonMemberPeers)
        {
            return true;
        }

        var idle = _peers.Values.Where(peer => view.Find(peer.Instance.Id) is null).Select(static peer => (Peer: peer, Since: peer.IdleSince))
            .Where(static peer => peer.Since is not null).OrderBy(peer => host.Clients.Find(peer.Peer.Instance.Id) is not null)
            .ThenBy(static peer => peer.Since).Take(MaxNonMemberPeers / 8).ToArray();
        foreach (var (peer, _) in idle)
        {
            Remove(peer);
        }

        return idle.Length > 0;
    }

    private LanePeer GetOrCreatePeer(NodeInstance instance)
    {
        LanePeer? former;
        LanePeer peer;
        lock (_gate)
        {
            if (_peers.TryGetValue(instance.Id, out former) && former.Instance == instance)
            {
                return former;
            }

            peer = new LanePeer(this, instance);
            if (_closeReason is null && (former is null || former.Instance.Generation < instance.Generation))
            {
                _retired.Resume(peer);
                _peers[instance.Id] = peer;
            }
            else
            {
                former = peer; // a later generation is known, or this node is stopping: the new peer is closed, so its calls fail at once
            }
        }

        former?.Close(_closeReason);
        return peer;
    }

    private void Remove(LanePeer peer)
    {
        lock (_gate)
        {
            _peers.TryRemove(new KeyValuePair<NodeId, LanePeer>(peer.Instance.Id, peer));
        }

        peer.Close();
    }
}
