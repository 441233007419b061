using Gossip.Primitives;

namespace Gossip.Swim;

/// <summary>
/// The gossip protocol as a pure state machine, for one generation (one run) of a node. Its inputs are packets, ticks and commands. Its outputs are the
/// packets and events in the <see cref="Outbox"/>, and <see cref="NextDeadline"/>. The engine has no socket, clock, task, lock or log. Its owner is either
/// the node's event loop (the pump) or the simulator. The owner calls it from one thread at a time, and processes the outbox after each call.
/// </summary>
internal sealed class GossipEngine
{
    private readonly EngineContext _context;
    private readonly MembershipRules _rules;
    private readonly FailureDetector _detector;
    private readonly DatagramPaths _paths;
    private readonly Reconnector _reconnector;
    private readonly Reaper _reaper;
    private readonly AntiEntropy _antiEntropy;
    private readonly LocalMetadata _localMetadata;
    private readonly JoinRequester _join;
    private readonly LeaveProtocol _leave;
    private readonly JoinCompletion _introduction;
    private readonly Broadcasts _broadcasts;
    private readonly BroadcastWindow _window;
    private readonly BroadcastRepair _repair;
    private readonly ClientViewPoller _contact;
    private readonly TableAnnouncer _announcer;
    private readonly PacketHandler _packets;
    private readonly IEnginePart[] _parts; // in the order of their ticks
    private bool _isAnnouncingLeave;
    private Instant _nextSendFailurePenalty = Instant.LongAgo;

    public GossipEngine(EngineOptions options, Outbox outbox)
    {
        _context = new EngineContext(options, outbox);
        var schedule = new ProbeSchedule(_context);
        _rules = new MembershipRules(_context, schedule);
        _paths = new DatagramPaths(_context, _rules, CatchUpWith);
        Verdicts = new MemberVerdictTracker(_context);
        _detector = new FailureDetector(_context, _rules, schedule, _paths, Verdicts);
        _antiEntropy = new AntiEntropy(_context);
        var metadata = new MetadataExchange(_context, _antiEntropy);
        _localMetadata = new LocalMetadata(_context);
        var broadcastTiming = new BroadcastTiming(options.Timing, options.BroadcastWindow);
        _window = new BroadcastWindow(options.BroadcastWindow, options.MaxBroadcastBytes, options.BroadcastCounters);
        _repair = new BroadcastRepair(_context, _window, broadcastTiming);
        _introduction = new JoinCompletion(_context);
        var compatibility = new JoinCompatibility(_context);
        _join = new JoinRequester(_context, compatibility, _rules, _detector, OnAdmitted);
        var responder = new JoinResponder(_context, compatibility, _detector, _join);
        var former = new RemovedMemberAddresses(_context, _join);
        _reconnector = new Reconnector(_context, _detector, former);
        _reaper = new Reaper(_context, former);
        _leave = new LeaveProtocol(_context);
        _broadcasts = new Broadcasts(_context, _window, _repair, broadcastTiming);
        _contact = new ClientViewPoller(_context, _antiEntropy);
        _announcer = new TableAnnouncer(_context, _join, _detector, _localMetadata);
        _packets = new PacketHandler(
            _context, _rules, _detector, _paths, _antiEntropy, metadata, _join, responder, _leave, _introduction, _broadcasts, _repair, _contact, _announcer);
        _parts =
        [
            _join, _introduction, _detector, _paths, _rules, _contact, _reconnector, _announcer, _reaper, metadata, _antiEntropy, _leave, _repair,
            _context.Rumours,
        ];
        _rules.Revived = CatchUpWith;
        var self = _context.Table.TryAdd(options.Self, options.Endpoint, out _)!;
        self.Traits = options.Traits;
        self.Features = options.Features;
    }

    public EngineOptions Options => _context.Options;

    public MemberTable Table => _context.Table;

    public MemberVerdictTracker Verdicts { get; }

    public int AwarenessScore => _context.Awareness.Score;

    public RumourQueue SystemRumours => _context.Rumours.System;

    public RumourQueue UserRumours => _context.Rumours.User;

    /// <summary>The broadcasts that this node keeps for members that missed them.</summary>
    public BroadcastWindow Broadcasts => _window;

    /// <summary>The number of broadcasts that this node knows it has missed.</summary>
    public int BroadcastsWanted => _repair.WantedCount;

    /// <summary>The largest payload, in bytes, that <see cref="TryBroadcast"/> sends as a rumour.</summary>
    public int MaxBroadcastPayload => _broadcasts.MaxPayload;

    /// <summary>The number of dropped packets, for example malformed packets and packets from another cluster or in an unsupported protocol version.</summary>
    public long PacketsRefused => _packets.Refused;

    /// <summary>The time of the next required call to <see cref="OnTick"/>, or <see cref="Instant.Never"/> if nothing is scheduled.</summary>
    public Instant NextDeadline
    {
        get
        {
            var next = Instant.Never;
            foreach (var part in _parts)
            {
                next = Instant.Min(next, part.NextDeadline);
            }

            return next;
        }
    }

    /// <summary>Starts the protocol.</summary>
    /// <param name="now">The time.</param>
    /// <param name="joining">True to start in the joining state, because the node is about to join other members. False to start alive.</param>
    public void Start(in Moment now, bool joining)
    {
        _context.Now = now;
        _context.Table.SetState(_context.Self, joining ? MemberState.Joining : MemberState.Alive, now.Time);
        _context.Outbox.ViewChanged = true;
        _reaper.Start();
        if (Options.IsClient)
        {
            _contact.Start();
            return;
        }

        _detector.Start();
        _paths.Start();
        _reconnector.Start();
        _antiEntropy.Start();
    }

    /// <summary>Changes the node's state from joining to alive. The node is then a member, possibly the only one.</summary>
    public void BecomeAlive(in Moment now)
    {
        _context.Now = now;
        _context.BecomeAlive();
    }

    public void OnTick(in Moment now)
    {
        _context.Now = now;
        foreach (var part in _parts)
        {
            part.OnTick();
        }
    }

    /// <summary>Handles a received packet. The bytes may be arbitrary: a malformed packet is dropped.</summary>
    public void OnPacket(in Moment now, in PacketSource source, ReadOnlySpan<byte> packet)
    {
        _context.Now = now;
        if (_context.Self.State == MemberState.Left && !_isAnnouncingLeave)
        {
            _packets.Refuse(); // the node has left
            return;
        }

        _packets.Handle(source, packet);
    }

    /// <summary>Handles a connection that could not be opened, or that broke before a packet was written.</summary>
    /// <param name="now">The time.</param>
    /// <param name="endpoint">The endpoint that was dialled.</param>
    /// <param name="refused">Whether the remote machine refused the connection, because no process listens there.</param>
    /// <param name="isConnected">Tells whether a node still has another connection.</param>
    public void OnUndeliverable(in Moment now, in NodeEndpoint endpoint, bool refused, Func<NodeInstance, bool>? isConnected = null)
    {
        _context.Now = now;
        if (refused)
        {
            Verdicts.OnRefused(endpoint, isConnected);
        }

        _detector.OnStreamFailed(endpoint, refused);
        _contact.OnConnectionLost(endpoint);
        _join.OnUndeliverable(endpoint);
        _introduction.OnConnectionLost(endpoint);
        _repair.OnConnectionLost(endpoint);
    }

    /// <summary>Handles a datagram that could not be sent. The failure suggests that this node itself is unhealthy (Lifeguard §IV-A).</summary>
    public void OnSendFailed(in Moment now, in NodeEndpoint to = default)
    {
        _context.Now = now;
        if (now.Time >= _nextSendFailurePenalty && !_paths.IsRetrying && !_announcer.IsCalling(to))
        {
            // A burst of errors counts once.
            _nextSendFailurePenalty = now.Time + Options.Timing.ProbeInterval;
            _context.Awareness.Worsen();
        }
    }

    /// <summary>Handles users' datagrams that were sent to an endpoint. Checks that datagrams arrive there, unless that is known.</summary>
    public void OnDatagramsUsed(in Moment now, in NodeEndpoint endpoint)
    {
        _context.Now = now;
        _paths.OnUsed(endpoint);
    }

    /// <summary>Handles a broken connection to a member. Probes the member at once, and starts a view exchange, because frames may have been lost.</summary>
    public void OnDisconnected(in Moment now, in NodeEndpoint endpoint)
    {
        _context.Now = now;
        _repair.OnConnectionLost(endpoint);
        if (TryProbe(now, endpoint))
        {
            _antiEntropy.OnGap(endpoint);
        }
    }

    /// <summary>
    /// Handles a connection that a member closed normally. No frame was lost. The member is still probed, because the connection of a killed process closes
    /// in the same way, and a probe is cheap.
    /// </summary>
    public void OnClosed(in Moment now, in NodeEndpoint endpoint)
    {
        _context.Now = now;
        _repair.OnConnectionLost(endpoint);
        TryProbe(now, endpoint);
    }

    /// <summary>Handles a dial for a message that the remote machine has refused.</summary>
    public void OnDataRefused(in Moment now, in NodeEndpoint endpoint, Func<NodeInstance, bool> isConnected)
    {
        _context.Now = now;
        Verdicts.OnRefused(endpoint, isConnected);
    }

    /// <summary>
    /// Handles an answer on a member's liveness connection. Checks the datagram path, which <see cref="MemberVerdictTracker.OnLivenessConnectionClosed"/>
    /// relies on.
    /// </summary>
    public void OnLivenessConnectionAnswered(in Moment now, NodeInstance instance)
    {
        _context.Now = now;
        if (Table.FindInstance(instance) is { } member)
        {
            Verdicts.OnLivenessConnectionAnswered(member);
            _paths.Check(member);
        }
    }

    /// <summary>Handles a liveness connection that the member's host has closed, and probes the member at once.</summary>
    public void OnLivenessConnectionClosed(in Moment now, NodeInstance instance, bool isDirect)
    {
        _context.Now = now;
        if (Table.FindInstance(instance) is { } member)
        {
            Verdicts.OnLivenessConnectionClosed(member, isDirect);
            TryProbe(now, member.Endpoint);
        }
    }

    /// <summary>Pings a suspected or dead member at once. If it is reachable again, each node learns of the other's accusation and refutes it.</summary>
    public void Contact(in Moment now, NodeInstance instance)
    {
        _context.Now = now;
        if (Table.FindInstance(instance) is { State: MemberState.Suspect or MemberState.Dead } member)
        {
            _detector.SendPing(member);
        }
    }

    /// <summary>Starts a view exchange with a member at once.</summary>
    public void RequestViewFrom(in Moment now, NodeInstance instance)
    {
        _context.Now = now;
        if (Table.FindInstance(instance) is { IsPresent: true } member)
        {
            _antiEntropy.StartExchange(member.Endpoint);
        }
    }

    /// <summary>
    /// Asks the node at <paramref name="endpoint"/> to let this node join. An event with the same <paramref name="token"/> reports the outcome.
    /// </summary>
    public void Join(in Moment now, in NodeEndpoint endpoint, long token)
    {
        _context.Now = now;
        _join.Join(endpoint, token);
    }

    /// <inheritdoc cref="ClusterMergeGuard.AllowMerge"/>
    public void AllowMerge(in Moment now)
    {
        _context.Now = now;
        _context.Guard.AllowMerge();
    }

    public void SetTable(in Moment now, LocalTableInfo? table)
    {
        _context.Now = now;
        _announcer.SetTable(table);
    }

    public void AnnounceLeaving(in Moment now)
    {
        _context.Now = now;
        _leave.Announce();
    }

    /// <summary>Leaves the cluster. An <see cref="EngineEventKind.LeaveSettled"/> event follows when the announcement is finished.</summary>
    public void Leave(in Moment now)
    {
        _context.Now = now;
        _isAnnouncingLeave = true;
        foreach (var part in _parts)
        {
            part.Stop();
        }

        _leave.Leave();
    }

    /// <summary>Stops answering packets. Call it after <see cref="Leave"/>, once the announcement is finished.</summary>
    public void Stop() => _isAnnouncingLeave = false;

    /// <summary>Changes the node's own tags and metadata atomically. A change with a null value removes its tag or key.</summary>
    /// <exception cref="MetadataLimitException">The change would exceed a limit.</exception>
    public void ChangeMetadata(in Moment now, IReadOnlyList<MetadataEdit> changes)
    {
        _context.Now = now;
        _localMetadata.Change(changes);
    }

    /// <summary>Copies the tags, the metadata and the table from the engine of this node's previous generation.</summary>
    public void InheritMetadata(in Moment now, GossipEngine previous)
    {
        _context.Now = now;
        var edits = previous._context.Self.Metadata.ToChanges();
        _localMetadata.Change([.. edits.Where(static edit => edit is not { Kind: MetadataKind.System, Key: TableConflict.MetadataKey })]);
        _announcer.SetTable(previous._context.Guard.Own);
    }

    /// <summary>Joins the cluster through a few of the members that this node's previous generation knew.</summary>
    public void JoinThroughMembersOf(in Moment now, GossipEngine previous)
    {
        _context.Now = now;
        var joinCount = 0;
        foreach (var member in previous.Table.All)
        {
            if (member.IsPresent && member.Slot != MemberTable.LocalSlot && joinCount < Options.Timing.GossipFanout)
            {
                joinCount++;
                _join.Join(member.Endpoint, -joinCount); // these joins have negative tokens, because no caller waits for them
            }
        }
    }

    /// <summary>Ends this generation because a new one replaces it. Pending joins complete with <see cref="JoinStatus.Stopped"/>.</summary>
    public void Abandon(in Moment now)
    {
        _context.Now = now;
        _join.Stop();
    }

    /// <summary>Starts spreading a user's broadcast.</summary>
    public BroadcastOutcome TryBroadcast(in Moment now, ReadOnlySpan<byte> payload)
    {
        _context.Now = now;
        return _broadcasts.TrySend(payload);
    }

    /// <summary>Tells the whole cluster that a member will not come back. Returns false unless the member is known, and is dead or has left.</summary>
    public bool Forget(in Moment now, NodeId id)
    {
        _context.Now = now;
        if (!Table.TryFind(id, out var member) || !member.IsGone)
        {
            return false;
        }

        _rules.Forget(member);
        return true;
    }

    /// <summary>After a join, asks the host (the node that accepted the join) for the members, metadata and broadcasts that this node lacks.</summary>
    private void OnAdmitted(NodeInstance host, NodeEndpoint endpoint)
    {
        _antiEntropy.StartExchange(endpoint);
        _introduction.Begin(host, endpoint);
        _repair.OnJoined(endpoint);
    }

    /// <summary>Handles a member that is reached again, after it was dead or its datagrams were lost. Both nodes may have missed changes.</summary>
    private void CatchUpWith(Member member)
    {
        _antiEntropy.OnGap(member.Endpoint);
        _repair.ScheduleRound();
    }

    /// <summary>
    /// Probes the alive member at an endpoint, and returns false if there is none. A client never probes. If the endpoint belongs to its contact (the
    /// member that it gets its view from), the client picks another contact.
    /// </summary>
    private bool TryProbe(in Moment now, in NodeEndpoint endpoint)
    {
        _context.Now = now;
        if (Options.IsClient)
        {
            _contact.OnConnectionLost(endpoint);
            return false;
        }

        foreach (var member in Table.All)
        {
            if (member.Endpoint == endpoint && member.Slot != MemberTable.LocalSlot && member.State == MemberState.Alive)
            {
                _detector.StartProbe(member);
                _announcer.OnConnectionEnded(member);
                return true;
            }
        }

        return false;
    }
}
