using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace Gossip.SignalR;

/// <summary>
/// Keeps a session with every other member that has hubs. A session begins with this node's connections, and goes on with their changes and with
/// messages. So every node knows all connections, and sends a message only where it has a recipient. Thread-safe.
/// </summary>
internal sealed class Backplane : IDisposable
{
    /// <summary>Above this backlog a send waits. Callers that do not await it can go on to the second, and then messages are dropped.</summary>
    private const int WaitBytes = 4 << 20;
    private const int DropBytes = 64 << 20;

    /// <summary>A change waits for batches, so changes must leave most of a node's handlers free.</summary>
    private const int GroupChangesAtOnce = 32;

    /// <summary>Longer than the cluster needs to declare a lost host dead.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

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

    public NodeId Self => _members.View.Local.Id;

    /// <summary>The members that do not take this node's frames, each with the reason.</summary>
    public List<string> Failures => Locked(() => _peers.Values
        .Where(static peer => peer.Outbox.Failure is not null)
        .Select(static peer => $"{peer.Instance.Id.DisplayName}: {peer.Outbox.Failure}")
        .ToList());

    public HubState Hub(string name) => Locked(() => _hubs.TryGetValue(name, out var hub) ? hub : _hubs[name] = new HubState(name, this));

    /// <summary>Starts a call when this node knows the connections of the members that it joined. Before that, a message would miss them.</summary>
    public Task WhenReadyAsync(Func<Task> call) =>
        _start.IsOpen ? call() : _joined.Task.IsCompleted ? _start.RunAsync(call) : WithPatienceAsync(_start.RunAsync(call));

    /// <summary>Changes one of this node's connections. Completes when all nodes know of it, so that their later messages take it into account.</summary>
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

    /// <summary>Waits until the other nodes have all frames so far. Gives up on a member that is alive and does not take them.</summary>
    public Task FlushAsync() => WithPatienceAsync(Task.WhenAll(Locked(() => _peers.Values.Select(static peer => peer.Outbox.FlushAsync()).ToList())));

    /// <summary>Queues a message for a node. Completes at once, unless much is waiting for that node.</summary>
    public Task SendAsync(NodeInstance to, byte[] frame)
    {
        var outbox = Locked(() => _peers.GetValueOrDefault(to)?.Outbox);
        var isQueued = outbox is { Backlog: < DropBytes, Ended.IsCompleted: false };
        _metrics.CountMessage(isQueued);
        if (!isQueued)
        {
            return outbox?.Backlog >= DropBytes
                ? Task.FromException(new IOException($"{to.Id.DisplayName} does not keep up: 64 MiB of messages are waiting for it. Await each send."))
                : Task.CompletedTask;
        }

        outbox!.Add(frame);
        return outbox.Backlog < WaitBytes ? Task.CompletedTask : WithPatienceAsync(outbox.FlushAsync());
    }

    /// <summary>Has another node change the groups of its connection, after the messages that were sent so far.</summary>
    public async Task AskAsync(NodeInstance node, Frame change, CancellationToken cancellationToken)
    {
        var request = Batch.Encode(Batch.NoSession, 0, [change.Encode()]);
        await WithPatienceAsync(Locked(() => _peers.GetValueOrDefault(node)?.Outbox.FlushAsync() ?? Task.CompletedTask)).ConfigureAwait(false);
        await _asking.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            await _messages.RequestAsync(node.Id, Batch.GroupChangeType, request, new() { Timeout = 2 * Patience }, cancellationToken).ConfigureAwait(false);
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

    private async Task WithPatienceAsync(Task waiting)
    {
        try
        {
            await waiting.WaitAsync(Patience, _time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            _logger.NoAnswer(Patience, string.Join("; ", Failures));
        }
    }

    private async Task OpenAsync()
    {
        await _joined.Task.ConfigureAwait(false);
        await WithPatienceAsync(Task.WhenAll(Locked(() => _peers.Values.Select(static peer => peer.Known.Task).ToList()))).ConfigureAwait(false);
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
        var outbox = peer.Outbox = new Outbox(peer.Instance.Id, ++_lastSession, _messages, _time);
        foreach (var frame in _hubs.Values.SelectMany(static hub => hub.Directory.DescribeLocal(hub.Name)))
        {
            outbox.Add(frame.Encode());
        }

        outbox.Add(Synced);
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
                if (beginsAnew)
                {
                    _logger.BeginsAnew(peer.Instance.Id.DisplayName);
                }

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
        return MessagePayload.FromBytes(new[] { (byte)receipt });
    }

    private async ValueTask<MessagePayload> ChangeGroupsAsync(MessageContext request, CancellationToken cancellationToken)
    {
        var changes = Batch.Read(request.Payload.Encoded).Frames.Where(static frame => frame.Kind is FrameKind.Join or FrameKind.Leave);
        await Task.WhenAll(changes.Select(change => AnnounceAsync(change))).WaitAsync(cancellationToken).ConfigureAwait(false);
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
            else if (change.Kind != FrameKind.Synced)
            {
                Hub(change.Hub).Directory.Apply(peer.Instance, change, client: null);
            }
        }
    }
}
