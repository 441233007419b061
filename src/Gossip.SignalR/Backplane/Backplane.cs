using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace Gossip.SignalR;

/// <summary>
/// Keeps a session with every other member that has hubs. A session begins with this node's connections, and goes on with their changes and with
/// messages. So every node knows all connections, and sends a message only where it has a recipient. Thread-safe.
/// </summary>
internal sealed class Backplane : IDisposable
{
    /// <summary>A change waits for batches, so changes must leave most of a node's handlers free.</summary>
    private const int GroupChangesAtOnce = 32;

    /// <summary>Longer than the cluster needs to declare a lost host dead.</summary>
    private static readonly TimeSpan LongWait = TimeSpan.FromSeconds(10);

    /// <summary>Longer than a call waits, because a node cannot catch up with one that has stopped.</summary>
    private static readonly TimeSpan DrainTime = TimeSpan.FromSeconds(2);

    private static readonly byte[] Synced = new Frame(FrameKind.Synced, "", "", []).Encode();

    private readonly Dictionary<string, HubState> _hubs = new(StringComparer.Ordinal);
    private readonly Dictionary<NodeInstance, Peer> _peers = [];
    private readonly TaskCompletionSource _joined = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource _stopping = new();
    private readonly IGossipMembers _members;
    private readonly IGossipMessaging _messages;
    private readonly SignalRMetrics _metrics;
    private readonly ILogger _logger;
    private readonly TimeProvider _time;
    private readonly IDisposable[] _handlers;
    private readonly StartGate _start = new();
    private readonly SemaphoreSlim _asking = new(GroupChangesAtOnce);
    private long _lastSession;

    public Backplane(IGossipMembers members, IGossipMessaging messages, Meter meter, ILogger logger, TimeProvider time)
    {
        (_members, _messages, _logger, _time, _metrics) = (members, messages, logger, time, new SignalRMetrics(meter, CountConnections));
        Overflow = new Overflow(time);
        _handlers =
        [
            messages.HandleRequest(Batch.MessageType, ReceiveAsync),
            messages.HandleRequest(Batch.GroupChangeType, ChangeGroupsAsync, new() { MaxConcurrency = GroupChangesAtOnce }),
        ];
        _ = OpenAsync();
        Running = WatchAsync();
    }

    /// <summary>Guards the peers and all hubs, so that a session gets each change once: in its beginning, or after it.</summary>
    public Lock Gate { get; } = new();

    /// <summary>Completes when the gossip node stops.</summary>
    public Task Running { get; }

    public Overflow Overflow { get; }

    public TimeProvider Time => _time;

    public string? Application { get; init; }

    /// <summary>Starts the gossip node, if a hub is used before the host has started it.</summary>
    public Func<Task> StartNode { get; init; } = static () => Task.CompletedTask;

    public NodeId Self => _members.View.Local.Id;

    /// <summary>The members that do not take this node's frames, each with the reason.</summary>
    public List<string> Failures => Locked(() => _peers.Values
        .Where(static peer => peer.Outbox.Failure is not null)
        .Select(static peer => $"{peer.Instance.Id.DisplayName}: {peer.Outbox.Failure}")
        .ToList());

    public HubState Hub(Type type) => Hub(Application is null ? type.FullName! : $"{Application}/{type.FullName}");

    public HubState Hub(string name) => Locked(() => _hubs.TryGetValue(name, out var hub) ? hub : _hubs[name] = new HubState(name, this));

    /// <summary>Starts a call when this node knows the connections of the members that it joined, except those that are slow.</summary>
    public Task WhenReadyAsync(Func<Task> call) =>
        _start.IsOpen ? call() : _joined.Task.IsCompleted ? _start.RunAsync(call) : JoinAsync(_start.RunAsync(call));

    /// <summary>Waits for the connections of slow members, too.</summary>
    public Task WhenAllKnownAsync() => AtMostAsync(LongWait, static peer => peer.Known.Task);

    /// <summary>Gets the nodes that may have unknown recipients. Call it before looking for the known ones.</summary>
    public List<Doubt> GetDoubts()
    {
        List<Doubt> doubts = [];
        lock (Gate)
        {
            foreach (var peer in _peers.Values)
            {
                if (peer.Outbox.GetDoubt(peer.Known.Task.IsCompleted) is { } doubt)
                {
                    doubts.Add(doubt);
                }
            }
        }

        return doubts;
    }

    /// <summary>Changes one of this node's connections. Completes when each node knows of it, or has a <see cref="Doubt"/>.</summary>
    public Task AnnounceAsync(Frame change, LocalClient? client = null)
    {
        var (hub, encoded) = (Hub(change.Hub), change.Encode());
        lock (Gate)
        {
            if (hub.Directory.Apply(Connection.Here, change, client))
            {
                foreach (var peer in _peers.Values)
                {
                    peer.Outbox.Add(encoded);
                }
            }
        }

        return FlushAsync();
    }

    /// <summary>Sends the last frames before the node stops.</summary>
    public Task DrainAsync() => AtMostAsync(DrainTime, static peer => peer.Outbox.FlushAsync());

    /// <inheritdoc cref="Outbox.AddMessageAsync"/>
    public Task SendAsync(NodeInstance to, byte[] frame)
    {
        if (OutboxOf(to) is { } outbox)
        {
            return outbox.AddMessageAsync(frame);
        }

        _metrics.CountMessage(isQueued: false);
        return Task.CompletedTask;
    }

    /// <summary>Has another node change the groups of its connection, in order with this node's messages.</summary>
    public async Task AskAsync(NodeInstance node, Frame change, CancellationToken cancellationToken)
    {
        if (OutboxOf(node) is not { } outbox)
        {
            return;
        }

        using var patience = new CancellationTokenSource(Outbox.Patience, _time);
        outbox.AddRequest(change.Encode());
        await outbox.WaitAsync().ConfigureAwait(false);
        if (outbox.IsLegacy)
        {
            // Version 0.3 ignores the change in the session, so only waiting keeps the order.
            await outbox.FlushAsync().WaitAsync(LongWait, _time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await RequestAsync(node, [change.Encode()], cancellationToken).ConfigureAwait(false);
        }
        else if (!outbox.IsBehind)
        {
            // The change is made. This only waits until the other nodes have it.
            await RequestAsync(node, [], patience.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose()
    {
        _stopping.Cancel(); // not disposed, because the container disposes this object once for each of its registrations
        Array.ForEach(_handlers, static handler => handler.Dispose());
    }

    /// <summary>A member that is leaving takes no more requests.</summary>
    private static bool IsPeer(ClusterMember member) => member is { IsLocal: false, State: MemberState.Alive or MemberState.Suspect };

    private T Locked<T>(Func<T> read)
    {
        lock (Gate)
        {
            return read();
        }
    }

    private (int Local, int All) CountConnections() =>
        Locked(() => (_hubs.Values.Sum(static hub => hub.Directory.LocalCount), _hubs.Values.Sum(static hub => hub.Directory.Count)));

    private Outbox? OutboxOf(NodeInstance node) => Locked(() => _peers.GetValueOrDefault(node)?.Outbox);

    private Task FlushAsync() => Task.WhenAll(Locked(() => _peers.Values.Select(static peer => peer.Outbox.WaitAsync()).ToList()));

    private async Task AtMostAsync(TimeSpan limit, Func<Peer, Task> wait) =>
        await Task.WhenAll(Locked(() => _peers.Values.Select(wait).ToList())).WaitAsync(limit, _time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task RequestAsync(NodeInstance node, byte[][] changes, CancellationToken cancellationToken)
    {
        var request = Batch.Encode(Batch.NoSession, 0, changes);
        await _asking.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await _messages.RequestAsync(node.Id, Batch.GroupChangeType, request, new() { Timeout = 2 * LongWait }, cancellationToken).ConfigureAwait(false);
        }
        catch (GossipException) when (_members.View.Find(node.Id) is not { } member || !IsPeer(member) || member.Instance != node)
        {
            // The connection has gone with its node.
        }
        finally
        {
            _asking.Release();
        }
    }

    private async Task JoinAsync(Task queued)
    {
        await StartNode().ConfigureAwait(false);
        try
        {
            await queued.WaitAsync(LongWait, _time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            _logger.NotJoined();
        }
    }

    private async Task OpenAsync()
    {
        await _joined.Task.ConfigureAwait(false);
        await Task.WhenAll(FlushAsync(), AtMostAsync(Outbox.Patience, static peer => peer.Known.Task)).ConfigureAwait(false);
        _start.Open();
    }

    private async Task WatchAsync()
    {
        try
        {
            await foreach (var _ in _members.WatchAsync(_stopping.Token).ConfigureAwait(false))
            {
                if (_members.View is { Local.State: not MemberState.Joining } view)
                {
                    SetPeers([.. view.Members.Where(IsPeer).Select(static member => member.Instance)]);
                }
            }
        }
        finally
        {
            SetPeers([]);
        }
    }

    private void SetPeers(HashSet<NodeInstance> present)
    {
        lock (Gate)
        {
            foreach (var peer in _peers.Values.Where(peer => !present.Contains(peer.Instance)).ToList())
            {
                _peers.Remove(peer.Instance);
                peer.Outbox.End();
                peer.Known.TrySetResult();
                Forget(peer);
            }

            foreach (var instance in present.Where(instance => !_peers.ContainsKey(instance)))
            {
                BeginSession(_peers[instance] = new Peer(instance));
            }
        }

        _joined.TrySetResult();
    }

    private void Forget(Peer peer)
    {
        foreach (var hub in _hubs.Values)
        {
            hub.Directory.RemoveAll(peer.Instance);
        }
    }

    private void BeginSession(Peer peer)
    {
        peer.HasSpoken = false;
        var requests = peer.Outbox?.GetOpenRequests();
        var outbox = peer.Outbox = new Outbox(peer.Instance, ++_lastSession, _messages, _metrics, _logger, _time);
        outbox.Begin(_hubs.Values.SelectMany(static hub => hub.Directory.DescribeLocal(hub.Name)).Select(static frame => frame.Encode()).Append(Synced));
        requests?.ForEach(outbox.AddRequest);
        _ = FollowAsync(peer, outbox);
    }

    private async Task FollowAsync(Peer peer, Outbox outbox)
    {
        var beginsAnew = await outbox.Ended.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        lock (Gate)
        {
            // A member that answered that it has no hubs may have got them since.
            if ((beginsAnew || peer.HasSpoken) && _peers.GetValueOrDefault(peer.Instance) == peer && peer.Outbox == outbox)
            {
                BeginSession(peer);
                foreach (var hub in _hubs.Values)
                {
                    hub.Invocations.FailAll(connection => connection.Node == peer.Instance);
                }
            }
            else if (!peer.HasHubs)
            {
                peer.Known.TrySetResult();
            }
        }
    }

    private async ValueTask<MessagePayload> ReceiveAsync(MessageContext request, CancellationToken cancellationToken)
    {
        var (receipt, applying) = Admit(request.Sender, Batch.Read(request.Payload.Encoded));
        await applying.WaitAsync(cancellationToken).ConfigureAwait(false);
        receipt = receipt == Receipt.Applied ? OutboxOf(request.Sender)?.Standing ?? Receipt.Outdated : receipt;
        return MessagePayload.FromBytes(new[] { (byte)receipt });
    }

    private async ValueTask<MessagePayload> ChangeGroupsAsync(MessageContext request, CancellationToken cancellationToken)
    {
        var changes = Batch.Read(request.Payload.Encoded).Frames.Where(static frame => frame.Kind is FrameKind.Join or FrameKind.Leave);
        await Task.WhenAll(changes.Select(change => AnnounceAsync(change)).Append(FlushAsync())).WaitAsync(cancellationToken).ConfigureAwait(false);
        return MessagePayload.Empty;
    }

    private (Receipt Receipt, Task Applying) Admit(NodeInstance from, Batch batch)
    {
        var applied = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Peer? peer;
        Task earlier;
        lock (Gate)
        {
            if (!_peers.TryGetValue(from, out peer))
            {
                return (Receipt.NotYet, Task.CompletedTask);
            }

            if (peer.Outbox.Ended is { IsCompleted: true, Result: false })
            {
                BeginSession(peer); // it had no hubs when it was first asked
            }

            if (peer.Admit(batch) is (var receipt, false))
            {
                return (receipt, peer.Delivering);
            }

            if (batch.Number == 0)
            {
                peer.Outbox.Add(Synced); // if the sender has forgotten this node's connections, only its answer shows that
            }

            (earlier, peer.Delivering) = (peer.Delivering, applied.Task);
        }

        return (Receipt.Applied, ApplyAsync(peer, batch, earlier, applied));
    }

    private async Task ApplyAsync(Peer peer, Batch batch, Task earlier, TaskCompletionSource applied)
    {
        try
        {
            await earlier.ConfigureAwait(false);
            peer.Beginning = batch.Number == 0 ? [] : peer.Beginning;
            foreach (var frame in batch.Frames)
            {
                if (frame.Kind < FrameKind.ToAll)
                {
                    ApplyChange(peer, frame);
                }
                else
                {
                    await Hub(frame.Hub).DeliverAsync(peer.Instance, frame).ConfigureAwait(false);
                }
            }
        }
        finally
        {
            applied.SetResult();
        }
    }

    /// <summary>The beginning of a session replaces the member's connections in one step, so that no message misses them meanwhile.</summary>
    private void ApplyChange(Peer peer, Frame change)
    {
        lock (Gate)
        {
            if (_peers.GetValueOrDefault(peer.Instance) != peer)
            {
                return; // a late change must not bring back a connection of a member that has died
            }

            peer.Outbox.CountChange();
            if (change.Kind == FrameKind.Synced && peer.Beginning is { } beginning)
            {
                Forget(peer);
                peer.Beginning = null;
                beginning.ForEach(earlier => ApplyChange(peer, earlier));
                peer.Known.TrySetResult();
            }
            else if (peer.Beginning is not null)
            {
                peer.Beginning.Add(change);
            }
            else if (change.Kind is FrameKind.Join or FrameKind.Leave && Hub(change.Hub).Directory.Find(change.Id) is { Client: not null })
            {
                _ = AnnounceAsync(change); // not awaited, or two nodes that ask each other would hold up each other's batches
            }
            else if (change.Kind != FrameKind.Synced)
            {
                Hub(change.Hub).Directory.Apply(peer.Instance, change, client: null);
            }
        }
    }
}
