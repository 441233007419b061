using Gossip.Messaging;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Streams;
using Gossip.Transport;
using Gossip.Wire;

namespace Gossip;

/// <content>Handles received packets. This code runs on the connections' read loops, so it must not block, and must not throw for any input.</content>
public sealed partial class GossipStreams
{
    /// <summary>
    /// The buffer size for a refusal packet, in bytes. It can be small, because the reasons are short texts based on <see cref="Refusal"/>.
    /// </summary>
    private const int MaxRefusalSize = 256;

    private PacketHeader Header => _host.Header() with { Kind = PacketKind.Stream };

    void INodeService.OnPacket(in PacketHeader header, ReadOnlySpan<byte> packet, ITransportConnection? connection)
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

    void INodeService.OnUndeliverable(NodeEndpoint to, ReadOnlySpan<byte> packet) => _opener.OnUndeliverable(packet);

    void INodeService.OnLinkEvent(LinkEvent linkEvent)
    {
        if (linkEvent.Kind == LinkEventKind.HasRoom && _links.TryGetValue(linkEvent.Connection!.Id, out var link))
        {
            link.OnSendSpaceAvailable();
        }
        else if (linkEvent.Kind == LinkEventKind.Closed && _links.TryRemove(linkEvent.Connection!.Id, out link))
        {
            link.FailAll(StreamEnd.ConnectionLost, notifyPeer: false);
        }
    }

    /// <summary>
    /// Aborts the streams with members that have died or restarted. Aborts all streams if this node has left or started a new generation.
    /// </summary>
    void INodeService.OnViewChanged(ClusterView view)
    {
        _opener.OnViewChanged(view);
        var hasLeft = view.Local.State is MemberState.Left or MemberState.Dead;
        foreach (var link in _links.Values)
        {
            // Streams with a member that has left are not aborted here, because its last bytes may still be in transit. That member ends its streams itself.
            var isGone = view.IsGone(link.Peer) && view.Find(link.Peer.Id)?.State != MemberState.Left;
            if (isGone || hasLeft || view.Local.Instance != link.Self)
            {
                link.FailAll(StreamEnd.MemberGone, notifyPeer: true);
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
            Refuse(sender, address.Sequence, (StreamVerdict.Refused, $"{Refusal.Overloaded}: at the target, {limit}"), connection);
            return;
        }

        var parameters = new StreamParameters(open.Type, open.ReadHeaders(), (StreamCompression)open.Compression, _inputPipe, _outputPipe);
        var slot = new StreamSlot(_quota, sender.Id, holders: 2);
        var stream = new GossipStream(link, key, new StreamState(open.Window, _options.Window, isAnswerPending: true), parameters, slot);
        Counters.Accepted.Add();
        link.Add(stream);
        _keepAlive.Start();
        _ = Task.Run(() => RunAsync(stream, handler!));
    }

    /// <summary>Gets the reason to refuse a stream, or null.</summary>
    private (StreamVerdict Verdict, string? Reason)? FindRefusal(in StreamOpen open, out Func<GossipStream, CancellationToken, Task>? handler)
    {
        handler = null;
        if (open.Address.Target != _host.Self)
        {
            return (StreamVerdict.Refused, Refusal.WrongGeneration);
        }

        if (_stopping)
        {
            return (StreamVerdict.Refused, Refusal.Stopping);
        }

        if (!_handlers.TryGetValue(open.Type, out handler))
        {
            return (StreamVerdict.NoHandler, null);
        }

        return ((StreamCompression)open.Compression).IsKnown() ? null : (StreamVerdict.Refused, Refusal.UnknownCompressionPrefix);
    }

    private void Refuse(NodeInstance sender, ulong number, (StreamVerdict Verdict, string? Reason) refusal, ITransportConnection connection)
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
            if (answer.Verdict == StreamVerdict.Accepted)
            {
                ResetAbandonedStream(number, connection);
            }

            return;
        }

        if (answer.Verdict != StreamVerdict.Accepted)
        {
            pending.Slot.Release();
            pending.Done.TrySetException(answer.Verdict == StreamVerdict.NoHandler
                ? new NoHandlerException(sender, pending.Parameters.Type, "stream")
                : new RequestRefusedException(sender, answer.Reason));
            return;
        }

        var link = GetOrCreateLink(connection, sender);
        var stream = new GossipStream(
            link,
            new StreamKey(number, IsLocallyOpened: true),
            new StreamState(answer.Window, _options.Window, isAnswerPending: false),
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
            packet, Header, MessageKind.StreamReset, new StreamKey(number, IsLocallyOpened: true), ending: StreamEnd.OpenAbandoned);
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

            link.FailAll(StreamEnd.MemberGone, notifyPeer: false);
        }

        return _links[connection.Id] = new StreamLink(connection, _host.Self, sender, _options.Window, _host, Counters);
    }

    /// <summary>Runs a handler through the inbound middleware, which sees the stream as a message without payload.</summary>
    private async Task HandleAsync(GossipStream stream, Func<GossipStream, CancellationToken, Task> handler)
    {
        var context = new MessageContext(_messages.Types)
        {
            Sender = stream.Peer,
            Type = stream.Type,
            Verb = MessageVerb.Stream,
            Id = stream.Key.Number,
            Created = _host.TimeProvider.GetUtcNow(),
            Delivery = Delivery.Reliable,
            Headers = stream.Headers,
            Payload = MessagePayload.Empty,
        };
        await _messages.Pipeline.RunAsync(RunAsync, context, stream.Aborted).ConfigureAwait(false);

        async ValueTask<MessagePayload> RunAsync(MessageContext context, CancellationToken token)
        {
            await handler(stream, token).ConfigureAwait(false);
            return default;
        }
    }

    /// <summary>Runs a handler, and then releases its stream. Never throws: an exception from the handler aborts the stream.</summary>
    private async Task RunAsync(GossipStream stream, Func<GossipStream, CancellationToken, Task> handler)
    {
        _currentStream.Value = stream;
        try
        {
            await HandleAsync(stream, handler).ConfigureAwait(false);
            await stream.Output.CompleteAsync().ConfigureAwait(false);
        }
        catch (Exception e)
        {
            if (!stream.HasFailed) // otherwise the exception is most likely a consequence of the abort
            {
                _host.Logger.StreamHandlerFailed(stream.Type, stream.Peer, e);
            }

            stream.Fail(StreamEnd.FromHandlerException(e));
        }

        await stream.DisposeAsync().ConfigureAwait(false);
        stream.Slot.Release();
    }
}
