using Gossip.Agreement;

namespace Gossip.Registers;

/// <content>Processes the agreement engine's output on the pump: sends messages, writes records and completes the waiting calls.</content>
internal sealed partial class AgreementHost
{
    private void ProcessOutbox(AgreementOutbox outbox)
    {
        if (outbox.Events.Exists(static agreementEvent => agreementEvent.Kind == AgreementEventKind.StoreSuperseded))
        {
            _writer.MarkOutdated(); // first, so that no further vote of this store is sent
        }

        CountElections();
        Send(outbox);
        CompleteCalls(outbox);
        CompleteSuccessionWaiters(outbox);
        foreach (var agreementEvent in outbox.Events)
        {
            AgreementLog.Report(_logger, _role.Name, agreementEvent);
        }

        _publisher.SetNotice(_engine.Notice, _engine.IsLeading ? _engine.Proposer.Chosen?.State.Height ?? -1 : -1);
        _extension?.OnBatch(_engine.Lineage);
        if (_engine.MayStop)
        {
            _mayStop?.TrySetResult();
        }
    }

    /// <summary>Sends the messages in the outbox. Messages that are addressed to this node are queued as if they had been received.</summary>
    private void Send(AgreementOutbox outbox)
    {
        foreach (var (to, request) in outbox.Requests)
        {
            if (to == _setup.Self.Id)
            {
                _pump.Post((engine, now) => Handle(engine, now, to, new AgreementMessage(_setup.Self.Generation, request)));
            }
            else
            {
                _links.Send(to, request);
                _nodesToFlush.Add(to);
            }
        }

        foreach (var reply in outbox.Replies)
        {
            _writer.Append(reply.Record, reply.Checkpoint, () => Deliver(reply));
        }

        foreach (var (to, proposal) in outbox.Proposals)
        {
            if (to == _setup.Self.Id)
            {
                _pump.Post((engine, now) => engine.OnProposal(now, proposal));
            }
            else if (_links.Send(to, proposal))
            {
                _nodesToFlush.Add(to);
            }
            else
            {
                _pump.Post((engine, now) => engine.OnUnreachable(now, to));
            }
        }

        foreach (var answer in outbox.Answers)
        {
            if (answer.Id.Session == _setup.Self)
            {
                _pump.Post((engine, now) => engine.OnAnswer(now, _setup.Self.Id, answer));
            }
            else
            {
                _links.Send(answer);
                _nodesToFlush.Add(answer.Id.Session.Id);
            }
        }

        foreach (var (to, message) in outbox.Turns)
        {
            SendTurn(to, message);
        }

        foreach (var node in _nodesToFlush)
        {
            _links.Flush(node);
        }

        _nodesToFlush.Clear();
    }

    private void CompleteCalls(AgreementOutbox outbox)
    {
        // Publish the value before completing the calls, so that each caller sees the value that its result refers to.
        Volatile.Write(ref _known, _engine.Known);
        Volatile.Write(ref _voters, _engine.Configuration);
        foreach (var result in outbox.Results)
        {
            if (_calls.Remove(result.Ticket, out var call))
            {
                var isUnresolved = result.Status is ClientStatus.NotSent or ClientStatus.Unknown;
                call.Complete(result, isUnresolved ? Diagnose(result) : "", isUnresolved ? _engine.DescribeSupersedingRegister() : null);
            }
            else if (_changeCallbacks.Remove(result.Ticket, out var onResult))
            {
                _pump.Post((_, _) => onResult(result));
            }
        }

        foreach (var (ticket, number) in outbox.GrantedTurns)
        {
            if (_turns.Remove(ticket, out var turn))
            {
                turn.Grant(number);
            }
        }
    }

    private string Diagnose(ClientResult result) => result.WasBusy
        ? "The voters are overloaded. More changes are waiting than they can commit in time, on this node or on all nodes together, "
            + "or too many results are stored for clients that may retry. The results of inactive clients are removed after a few minutes. Try again later."
        : _engine.DescribeUnavailability(_pump.Now);

    private void SendTurn(NodeId to, TurnMessage message)
    {
        if (to == _setup.Self.Id)
        {
            _pump.Post((engine, now) => engine.OnTurn(now, to, message));
        }
        else
        {
            _links.Send(to, message);
            _nodesToFlush.Add(to);
        }
    }

    /// <summary>
    /// Ends a turn, the period in which one caller can read and then write without conflicts.
    /// </summary>
    private void EndTurn(ulong number) => _pump.Post((engine, _) => engine.EndTurn(number));

    private void Deliver(GatedReply gated)
    {
        if (gated.Reply is not { } reply)
        {
            return;
        }

        if (gated.To == _setup.Self)
        {
            _pump.Post((engine, now) => engine.OnReply(now, _setup.Self.Id, reply), runInline: true);
        }
        else
        {
            _links.Send(gated.To, reply);
            _links.Flush(gated.To.Id);
        }
    }
}
