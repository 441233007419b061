using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.IO.Pipelines;
using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip.ByteStreams;

/// <summary>Opens and accepts the streams of a node, and passes their frames to them. Thread-safe.</summary>
/// <remarks>Packets are handled on the connections' read loops, so that code must not block, and must not throw for any input.</remarks>
[SuppressMessage(
    "Reliability",
    "CA1001",
    Justification = "The CancellationTokenSource has no timer, so there is nothing to release. Handlers may read its token after the node has stopped.")]
internal sealed class StreamService : INodeService
{
    /// <summary>
    /// The buffer size for a refusal packet, in bytes. It can be small, because the reasons are short texts based on <see cref="Refusal"/>.
    /// </summary>
    private const int MaxRefusalSize = 256;

    private readonly INodeContext _host;
    private readonly StreamHandlers _handlers;
    private readonly StreamingOptions _options;
    private readonly StreamQuota _quota;
    private readonly StreamOpener _opener;
    private readonly StreamKeepAlive _keepAlive;
    private readonly PipeOptions _inputPipe = new(pauseWriterThreshold: 0, useSynchronizationContext: false); // bounded by the receive window
    private readonly PipeOptions _outputPipe;
    private readonly WindowBudget _growth;
    private readonly ConcurrentDictionary<long, StreamLink> _links = new();
    private readonly CancellationTokenSource _stopped = new();
    private volatile bool _stopping;

    public StreamService(INodeContext host, StreamingOptions options, StreamHandlers handlers)
    {
        _handlers = handlers;
        _options = options.Checked();
        _host = host;
        _growth = new WindowBudget(options.LargestWindow);
        _quota = new StreamQuota(options.MaxStreams, options.MaxStreamsPerPeer);
        _opener = new StreamOpener(host, _stopped.Token);
        _keepAlive = new StreamKeepAlive(host.TimeProvider, SendKeepAlives);
        _outputPipe = new PipeOptions(
            pauseWriterThreshold: options.SendBuffer, resumeWriterThreshold: options.SendBuffer / 2, useSynchronizationContext: false);
        Counters.Register(host.Meter, _quota);
    }

    public PacketKind? Packets => PacketKind.Stream;

    public int Count => _quota.Count;

    public StreamCounters Counters { get; } = new();

    /// <summary>The number of entries in all collections that track streams. Tests check that it returns to zero, to detect leaks.</summary>
    public int TrackedEntryCount => _links.Values.Sum(static link => link.Count) + _opener.Count + _quota.Count + _quota.PeerCount;

    private PacketHeader Header => _host.Header() with { Kind = PacketKind.Stream };

    public async Task<GossipStream> OpenAsync(NodeId to, int type, StreamOptions options, CancellationToken cancellationToken)
    {
        MessageLimits.Check(MessagePayload.Empty, options.Headers, options.Timeout);
        if (!options.Compression.IsKnown())
        {
            throw new ArgumentOutOfRangeException(nameof(options), options.Compression, "The compression is unknown. Use a value of StreamCompression.");
        }

        if (_stopping)
        {
            throw new GossipStoppedException();
        }

        _host.ThrowIfNotMember();
        cancellationToken.ThrowIfCancellationRequested();
        var recipient = Target.Recipient.InView(_host.View, to).ResolveClient(_host.Clients);
        var target = recipient.Instance;
        if (to == _host.Self.Id || recipient.Refusal is not null)
        {
            throw new MemberUnreachableException(target, recipient.Refusal?.Error ?? "a node cannot open a stream to itself");
        }

        if (_quota.TryAdd(to) is { } limit)
        {
            throw new RequestRefusedException(target, $"on this node, {limit}");
        }

        var parameters = new StreamParameters(type, options.Headers ?? MessageLimits.EmptyHeaders, options.Compression, _inputPipe, _outputPipe);
        var slot = new StreamSlot(_quota, to, holders: 1);
        var stream = await _opener.OpenAsync(target, parameters, _options.Window, options, slot, cancellationToken).ConfigureAwait(false);
        Counters.Opened.Add();
        return stream;
    }

    /// <summary>
    /// Refuses new streams, and waits for the open streams to end. When <paramref name="deadline"/> is cancelled, aborts the remaining streams and
    /// cancels their handlers. Never throws.
    /// </summary>
    public async Task DrainAsync(CancellationToken deadline)
    {
        _stopping = true;
        try
        {
            await _quota.WhenIdle().WaitAsync(deadline).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            _host.Logger.StreamDrainTimedOut(_quota.Count);
        }

        await _host.Guard.CancelAsync(_stopped).ConfigureAwait(false);
        _opener.FailAll(static () => new GossipStoppedException());
        foreach (var link in _links.Values)
        {
            link.FailAll(StreamTermination.Stopping, notifyPeer: true);
        }

        _keepAlive.Stop();
    }

    /// <summary>Sends a keep-alive on each connection that has streams, so that the connection is not closed as idle.</summary>
    /// <returns>Whether this node still has streams.</returns>
    public bool SendKeepAlives()
    {
        var view = _host.View;
        foreach (var link in _links.Values)
        {
            if (view.IsGone(link.Peer))
            {
                link.FailAll(StreamTermination.MemberGone, notifyPeer: true); // the member left without ending its streams
            }
            else if (link.Count > 0)
            {
                link.SendKeepAlive();
            }
        }

        return _quota.Count > 0;
    }

    public void OnPacket(in PacketHeader header, ReadOnlySpan<byte> packet, ITransportConnection? connection)
    {
        var reader = new WireReader(packet[PacketHeader.Size..]);
        while (reader.Next())
        {
            if (reader.Type == WireType.Bytes && !TryHandleMessage((MessageKind)reader.Field, header.Sender, reader.Bytes, connection!))
            {
                Counters.Dropped.Add();
                _host.Logger.MalformedStreamFrame((MessageKind)reader.Field, header.Sender);
            }
        }
    }

    public void OnUndeliverable(NodeEndpoint to, ReadOnlySpan<byte> packet) => _opener.OnUndeliverable(packet);

    public void OnLinkEvent(LinkEvent linkEvent)
    {
        if (linkEvent.Kind == LinkEventKind.HasRoom && _links.TryGetValue(linkEvent.Connection.Id, out var link))
        {
            link.OnSendSpaceAvailable();
        }
        else if (linkEvent.Kind == LinkEventKind.Closed && _links.TryRemove(linkEvent.Connection.Id, out link))
        {
            link.FailAll(StreamTermination.ConnectionLost, notifyPeer: false);
        }
    }

    /// <summary>
    /// Aborts the streams with members that have died or restarted. Aborts all streams if this node has left or started a new generation.
    /// </summary>
    public void OnViewChanged(ClusterView view)
    {
        _opener.OnViewChanged(view);
        var hasLeft = view.Local.State is MemberState.Left or MemberState.Dead;
        foreach (var link in _links.Values)
        {
            // Streams with a member that has left are not aborted here, because its last bytes may still be in transit. That member ends its streams itself.
            var isGone = view.IsGone(link.Peer) && view.Find(link.Peer.Id)?.State != MemberState.Left;
            if (isGone || hasLeft || view.Local.Instance != link.Self)
            {
                link.FailAll(StreamTermination.MemberGone, notifyPeer: true);
            }
        }
    }

    private bool TryHandleMessage(MessageKind kind, NodeInstance sender, ReadOnlySpan<byte> source, ITransportConnection connection)
    {
        switch (kind)
        {
            case MessageKind.StreamOpen:
                if (!StreamOpen.TryRead(source, out var open))
                {
                    return false;
                }

                OnOpen(sender, open, connection);
                return true;

            case MessageKind.StreamAnswer:
                if (!StreamAnswer.TryRead(source, out var answer))
                {
                    return false;
                }

                OnAnswer(sender, answer, connection);
                return true;

            case MessageKind.StreamData or MessageKind.StreamCredit or MessageKind.StreamEnd or MessageKind.StreamStop or MessageKind.StreamReset:
                if (!StreamFrame.TryRead(source, out var frame))
                {
                    return false;
                }

                if (!_links.TryGetValue(connection.Id, out var link) || link.Peer != sender || !link.TryDispatch(kind, frame))
                {
                    Counters.Dropped.Add(); // usually a frame that was sent before its stream ended here
                }

                return true;

            default:
                return true; // ignore message kinds that later versions add
        }
    }

    private void OnOpen(NodeInstance sender, in StreamOpen open, ITransportConnection connection)
    {
        var address = open.Address;
        if (sender.Id == _host.Self.Id || _host.View.IsGone(sender))
        {
            Counters.Dropped.Add();
            return;
        }

        if (FindRefusal(open, out var handler) is { } refusal)
        {
            Refuse(sender, address.Sequence, refusal, connection);
            return;
        }

        var key = new StreamKey(address.Sequence, IsLocallyOpened: false);
        var link = GetOrCreateLink(connection, sender);
        if (link.Contains(key))
        {
            Counters.Dropped.Add(); // the frame arrived twice
            return;
        }

        if (_quota.TryAdd(sender.Id) is { } limit)
        {
            Refuse(sender, address.Sequence, (StreamOpenResult.Refused, $"{Refusal.Overloaded}: at the target, {limit}"), connection);
            return;
        }

        var parameters = new StreamParameters(open.Type, open.Headers.Read(), (StreamCompression)open.Compression, _inputPipe, _outputPipe);
        var slot = new StreamSlot(_quota, sender.Id, holders: 2);
        if (!handler!.TryBegin(slot))
        {
            _quota.Remove(sender.Id);
            Refuse(sender, address.Sequence, (StreamOpenResult.NoHandler, null), connection);
            return;
        }

        var state = new StreamState(open.Window, _options.Window, isAnswerPending: true) { Growth = _growth };
        var stream = new GossipStream(link, key, state, parameters, slot);
        Counters.Accepted.Add();
        link.Add(stream);
        _keepAlive.Start();
        _ = Task.Run(() => _handlers.RunAsync(stream, handler));
    }

    /// <summary>Gets the reason to refuse a stream, or null.</summary>
    private (StreamOpenResult Verdict, string? Reason)? FindRefusal(in StreamOpen open, out StreamHandler? handler)
    {
        handler = null;
        if (open.Address.Target != _host.Self)
        {
            return (StreamOpenResult.Refused, Refusal.WrongGeneration);
        }

        if (_stopping)
        {
            return (StreamOpenResult.Refused, Refusal.Stopping);
        }

        handler = _handlers.Find(open.Type);
        if (handler is null)
        {
            return (StreamOpenResult.NoHandler, null);
        }

        return ((StreamCompression)open.Compression).IsKnown() ? null : (StreamOpenResult.Refused, Refusal.UnknownCompressionPrefix);
    }

    private void Refuse(NodeInstance sender, ulong number, (StreamOpenResult Verdict, string? Reason) refusal, ITransportConnection connection)
    {
        Counters.Refused.Add();
        Span<byte> packet = stackalloc byte[MaxRefusalSize];
        var size = StreamPacket.WriteAnswer(packet, Header, new DeliveryAddress(sender, number), refusal.Verdict, reason: refusal.Reason);
        _ = connection.TrySend(packet[..size]); // if the send queue is full, the refusal is lost and the peer's request times out
    }

    private void OnAnswer(NodeInstance sender, in StreamAnswer answer, ITransportConnection connection)
    {
        if (answer.Address.Target != _host.Self)
        {
            return;
        }

        var number = answer.Address.Sequence;
        if (_opener.Claim(sender, number) is not { } pending)
        {
            if (answer.Verdict == StreamOpenResult.Accepted)
            {
                ResetAbandonedStream(number, connection);
            }

            return;
        }

        if (answer.Verdict != StreamOpenResult.Accepted)
        {
            pending.Slot.Release();
            pending.Done.TrySetException(answer.Verdict == StreamOpenResult.NoHandler
                ? new NoHandlerException(sender, pending.Parameters.Type, "stream")
                : new RequestRefusedException(sender, answer.Reason));
            return;
        }

        var link = GetOrCreateLink(connection, sender);
        var stream = new GossipStream(
            link,
            new StreamKey(number, IsLocallyOpened: true),
            new StreamState(answer.Window, _options.Window, isAnswerPending: false) { Growth = _growth },
            pending.Parameters,
            pending.Slot);
        link.Add(stream);
        _keepAlive.Start();
        pending.Done.TrySetResult(stream);
    }

    /// <summary>Resets a stream that was accepted after its opener had stopped waiting. The other side would otherwise keep it open forever.</summary>
    private void ResetAbandonedStream(ulong number, ITransportConnection connection)
    {
        Span<byte> packet = stackalloc byte[MaxRefusalSize];
        var size = StreamPacket.WriteFrame(
            packet, Header, MessageKind.StreamReset, new StreamKey(number, IsLocallyOpened: true), ending: StreamTermination.OpenAbandoned);
        if (!connection.TrySend(packet[..size]))
        {
            connection.Close(new IOException("A stream reset could not be queued, because the peer is not reading from the connection."));
        }
    }

    /// <summary>
    /// Gets or creates the <see cref="StreamLink"/> of a connection. If the node or generation at either end has changed, the connection's existing
    /// streams are aborted.
    /// </summary>
    private StreamLink GetOrCreateLink(ITransportConnection connection, NodeInstance sender)
    {
        if (_links.TryGetValue(connection.Id, out var link))
        {
            if (link.Peer == sender && link.Self == _host.Self)
            {
                return link;
            }

            link.FailAll(StreamTermination.MemberGone, notifyPeer: false);
        }

        link = new StreamLink(connection, _host.Self, sender, _options.Window, _host, Counters);
        _links[connection.Id] = link;
        return link;
    }
}
