using Gossip.Engine;

namespace Gossip.Node;

/// <content>The run of the pump: it handles a batch of the queue, and then carries out the engine's outbox.</content>
internal sealed partial class Pump
{
    /// <summary>Handles one batch. The rest is left to the thread pool, so that the calling thread can soon continue its own work.</summary>
    private void Run()
    {
        try
        {
            if (!_stopping)
            {
                HandleBatch();
            }
        }
        catch (Exception e)
        {
            // No input should cause an exception here. If one does, the node must stop instead of continuing in an unknown state.
            _stopping = true;
            _owner.OnPumpFailed(e);
        }

        if (_stopping)
        {
            FailQueued();
            _ended.TrySetResult();
            return;
        }

        Interlocked.Exchange(ref _taken, 0);
        if (_stopping || _queue.Reader.TryPeek(out _))
        {
            Wake(here: false);
        }
    }

    private void HandleBatch()
    {
        for (var i = 0; i < BatchSize && _outbox.Size < FlushBytes && _queue.Reader.TryRead(out var item); i++)
        {
            Handle(item);
            item.Return();
        }

        Flush();
    }

    /// <summary>Fails all waiting calls, and accepts no new ones.</summary>
    private void FailQueued()
    {
        _queue.Writer.TryComplete();
        foreach (var call in _calls)
        {
            call.Fail(new GossipStateException("The call", GossipNodeState.Stopped));
        }

        while (_queue.Reader.TryRead(out var item))
        {
            item.Call?.Fail(new GossipStateException("The call", GossipNodeState.Stopped));
            item.Return();
        }
    }

    private void Handle(in PumpItem item)
    {
        if (item.Call is not null)
        {
            _calls.Add(item.Call); // first, so that the caller gets a result even if something below fails
        }

        var now = Now;
        switch (item.Kind)
        {
            case PumpItemKind.Packet:
                _engine.OnPacket(now, new PacketSource(item.Endpoint, item.ConnectionId), item.Buffer.AsSpan(0, item.Length));
                if (item.ConnectionId != 0)
                {
                    SlotsFor(item.Length).Release();
                }

                Links.Bind(item, _engine.Table);
                break;
            case PumpItemKind.Undeliverable:
                _owner.OnUndeliverable(item.Endpoint, item.Error); // first, because the engine does not know the reason
                _engine.OnUndeliverable(now, item.Endpoint, refused: false);
                break;
            case PumpItemKind.Refused:
                _engine.OnUndeliverable(now, item.Endpoint, refused: true);
                break;
            case PumpItemKind.Disconnected:
                _engine.OnDisconnected(now, item.Endpoint);
                break;
            case PumpItemKind.Closed:
                _engine.OnClosed(now, item.Endpoint);
                break;
            case PumpItemKind.SendFailed:
                _engine.OnSendFailed(now);
                break;
            case PumpItemKind.Call:
                item.Call!.Run(_engine, now);
                break;
            default:
                break; // only starts the pump, and the tick below does the work
        }
    }

    /// <summary>Advances the engine's time, and then carries out its outbox.</summary>
    private void Flush()
    {
        if (_engine.NextDeadline <= Clock.Ticks)
        {
            _engine.OnTick(Now);
        }

        // Handling an event can replace the engine, which fills the outbox again.
        while (_outbox.Transmits.Count > 0 || _outbox.Events.Count > 0 || _outbox.ViewChanged)
        {
            if (_outbox.ViewChanged)
            {
                // Before packets are sent. So when a peer reads an acknowledgement, this node already uses the new view.
                _owner.OnViewChanged(_engine);
            }

            Links.Transmit(_outbox);
            var events = _outbox.Events.ToArray();
            _outbox.Clear();

            foreach (var engineEvent in events)
            {
                if (engineEvent is { Kind: EngineEventKind.StateChanged, Before: not (MemberState.Joining or MemberState.Left), After: MemberState.Dead })
                {
                    Links.Disconnect(engineEvent.Subject, engineEvent.Endpoint);
                }

                _owner.OnEngineEvent(engineEvent);
            }
        }

        foreach (var call in _calls)
        {
            call.Complete();
        }

        _calls.Clear();
        _timer.Arm(_engine.NextDeadline);
    }

    private void OnTimer()
    {
        _queue.Writer.TryWrite(new PumpItem(PumpItemKind.Wake));
        Wake(here: true);
    }
}
