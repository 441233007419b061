using Gossip.Paxos;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.PaxosHost;

/// <summary>
/// Carries messages between a register's engine and the other nodes. Messages to this node are queued as if they had been received, and a vote leaves only
/// after its record is on the disk.
/// </summary>
internal sealed class PaxosRouter(NodeInstance self, PaxosPump pump, PaxosTransport links, StorageWriter writer, IRegisterExtension? extension)
{
    /// <summary>The size of the answers to questions that may wait for the disk. Further questions are dropped, as if the network had lost them.</summary>
    private const long MaxWaitingAnswerBytes = 32 * 1024 * 1024;

    private readonly HashSet<NodeId> _nodesToFlush = [];
    private long _waitingAnswerBytes;

    public void OnPacket(NodeId from, ReadOnlySpan<byte> packet)
    {
        if (links.Read(packet, from) is { } message)
        {
            pump.TryPost((engine, now) => Handle(engine, now, from, message), packet.Length);
        }
    }

    /// <summary>Sends an event to a node, which may be this one. Delivery is not guaranteed.</summary>
    public void SendEvent(NodeInstance to, ReadOnlyMemory<byte> body)
    {
        if (to == self)
        {
            pump.Post((_, _) => extension!.OnEvent(body.Span), runInline: true);
        }
        else
        {
            links.Send(to, MessageKind.Event, body.ToArray());
            links.Flush(to.Id);
        }
    }

    /// <summary>Sends an inquiry to a node, which may be this one. Delivery is not guaranteed.</summary>
    public void SendInquiry(NodeId to, Inquiry inquiry)
    {
        if (to == self.Id)
        {
            pump.Post((engine, now) => Handle(engine, now, to, new PaxosMessage(self.Generation, inquiry)));
        }
        else
        {
            links.Send(to, inquiry);
            links.Flush(to);
        }
    }

    /// <summary>Like <see cref="SendInquiry"/>, for an inquiry that has a reply. It is not repeated while that reply may be on its way.</summary>
    public void Inquire(NodeId to, Inquiry inquiry) => pump.Post((engine, now) => engine.Inquire(now, to, inquiry));

    /// <summary>Sends the messages in the outbox. Called on the pump.</summary>
    public void Send(PaxosOutbox outbox)
    {
        SendForClients(outbox); // first, so that no answer waits behind the next round, and no heartbeat passes a change or its answer
        foreach (var (to, request) in outbox.Requests)
        {
            if (to == self.Id)
            {
                pump.Post((engine, now) => Handle(engine, now, to, new PaxosMessage(self.Generation, request)));
            }
            else
            {
                links.Send(to, request);
                _nodesToFlush.Add(to);
            }
        }

        foreach (var reply in outbox.Replies)
        {
            CountWaitingAnswers(reply, sign: 1);
            if (reply.Reply is StateChunk or RegisterCopy or HeartbeatReply)
            {
                Deliver(reply); // it is no vote, and a node whose disk has failed must be able to hand its state to a replacement
            }
            else
            {
                writer.Append(reply.Record, reply.Checkpoint, () => Deliver(reply));
            }
        }

        foreach (var node in _nodesToFlush)
        {
            links.Flush(node);
        }

        _nodesToFlush.Clear();
    }

    private void SendForClients(PaxosOutbox outbox)
    {
        foreach (var (to, proposals) in Group(outbox.Proposals, static sent => sent.To, static sent => sent.Proposal))
        {
            if (to == self.Id)
            {
                pump.Post((engine, now) => engine.OnProposal(now, proposals));
            }
            else if (links.Send(to, proposals))
            {
                _nodesToFlush.Add(to);
            }
            else
            {
                pump.Post((engine, now) => engine.OnUnreachable(now, to));
            }
        }

        foreach (var (session, answers) in Group(outbox.Answers, static answer => answer.Id.Session, static answer => answer))
        {
            if (session == self)
            {
                pump.Post((engine, now) => Array.ForEach(answers, answer => engine.OnAnswer(now, self.Id, answer)));
            }
            else
            {
                links.Send(answers);
                _nodesToFlush.Add(session.Id);
            }
        }

        foreach (var (to, message) in outbox.Turns)
        {
            if (to == self.Id)
            {
                pump.Post((engine, now) => engine.Turns.OnMessage(now, to, message));
            }
            else
            {
                links.Send(to, message);
                _nodesToFlush.Add(to);
            }
        }
    }

    private static IEnumerable<(TKey To, T[] Messages)> Group<TItem, TKey, T>(List<TItem> items, Func<TItem, TKey> to, Func<TItem, T> message) =>
        items.Count switch
        {
            0 => [],
            1 => [(to(items[0]), [message(items[0])])],
            _ => items.GroupBy(to, message).Select(static group => (group.Key, group.ToArray())),
        };

    private void Handle(PaxosEngine engine, Instant now, NodeId from, PaxosMessage message)
    {
        switch (message)
        {
            case { Body: Inquiry inquiry }:
                var sender = new NodeInstance(from, message.Generation);
                var body = extension?.OnInquiry(engine, now, sender, inquiry.Body.Span);
                Deliver(new DurableReply(sender, body is null ? null : new InquiryReply(body) { Tag = inquiry.Tag }, null, null));
                break;
            case { Body: InquiryReply reply }:
                engine.OnReply(now, from, reply);
                extension?.OnInquiryReply(from, reply);
                break;
            case { Body: Query { ReadQueries: not null } } when Volatile.Read(ref _waitingAnswerBytes) > MaxWaitingAnswerBytes:
                break;
            case { Body: AcceptorRequest request } when !writer.IsFull || request is FetchChunk or RegisterCopyRequest or Heartbeat:
                engine.OnRequest(now, new NodeInstance(from, message.Generation), request);
                break;
            case { Body: AcceptorReply reply }:
                engine.OnReply(now, from, reply);
                break;
            case { Body: Proposal }:
                var proposals = (message.Further ?? []).Prepend(message).Select(static each => (Proposal)each.Body);
                engine.OnProposal(now, [.. proposals.Where(proposal => extension?.AcceptsChange(proposal.Change.Body.Span) != false)]);
                break;
            case { Body: ProposalAnswer answer }:
                engine.OnAnswer(now, from, answer);
                message.Further?.ForEach(further => engine.OnAnswer(now, from, (ProposalAnswer)further.Body));
                break;
            case { Body: TurnMessage turn }:
                engine.Turns.OnMessage(now, from, turn);
                break;
            case { Body: RegisterEvent registerEvent } when MaySendEvents(engine, from):
                extension?.OnEvent(registerEvent.Body.Span);
                break;
        }
    }

    /// <summary>The sender need not be a known voter. The coordinator may be leaving, or this node may not know yet that the sender is a voter.</summary>
    private static bool MaySendEvents(PaxosEngine engine, NodeId sender) =>
        engine.Configuration?.HasVoterOn(sender) == true || engine.Peers.GetValueOrDefault(sender)?.Announcement is { IsObserver: false };

    private void CountWaitingAnswers(in DurableReply gated, int sign)
    {
        if (gated.Reply is QueryReply { QueryResults: { } queryResults })
        {
            Interlocked.Add(ref _waitingAnswerBytes, sign * queryResults.SizeHint);
        }
    }

    private void Deliver(DurableReply gated)
    {
        CountWaitingAnswers(gated, sign: -1);
        if (gated.Reply is not { } reply)
        {
            return;
        }

        if (gated.To == self)
        {
            pump.Post((engine, now) => Handle(engine, now, self.Id, new PaxosMessage(self.Generation, reply)), runInline: true);
        }
        else
        {
            links.Send(gated.To, reply);
            links.Flush(gated.To.Id);
        }
    }
}
