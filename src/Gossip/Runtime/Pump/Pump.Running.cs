using Gossip.Engine;

namespace Gossip.Runtime;

/// <content>The processing loop. Each run feeds a batch of queued items to the engine, and then processes the engine's output (the outbox).</content>
internal sealed partial class Pump
{
    /// <summary>Handles one batch. Any remaining items are left to another thread, so that the calling thread can return to its own work.</summary>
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
            // No input should cause an exception here. If an exception occurs anyway, the engine's state is unknown, so the node must stop.
            _stopping = true;
            _owner.OnPumpFailed(e);
        }

        if (_stopping)
        {
            FailQueued();
            _ended.TrySetResult();
            return;
        }

        Interlocked.Exchange(ref _isRunning, 0);
        if (_stopping || _queue.Reader.TryPeek(out _))
        {
            Wake(inline: false);
        }
    }

    private void HandleBatch()
    {
        for (var i = 0; i < BatchSize && _outbox.Size < FlushBytes && _queue.Reader.TryRead(out var item); i++)
        {
            Handle(item);
            item.ReturnBuffer();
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
            item.ReturnBuffer();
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
            case PumpItemKind.Undeliverable or PumpItemKind.Refused:
                _owner.OnUndeliverable(item.Endpoint, item.Error); // first, because the engine would fail the joins without giving the reason
                _engine.OnUndeliverable(now, item.Endpoint, refused: item.Kind == PumpItemKind.Refused);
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
                break; // a Wake item only makes the pump run, so that Flush checks the engine's deadline
        }
    }

    /// <summary>Ticks the engine if its deadline has passed, and then processes its outbox.</summary>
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
                // Publish the view before sending packets, so that this node already uses the new view when a peer receives an acknowledgement.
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
        Wake(inline: true);
    }
}
