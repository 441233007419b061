using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Moves large states between nodes, beneath the messages of Paxos. A message leaves with a <see cref="StatePlaceholder"/>. The receiver holds it back
/// until it has the state of that position: one that it already has, or one that it fetches from the sender in chunks. Pure (no I/O or clocks).
/// </summary>
/// <remarks>
/// A position identifies its state, so Paxos sees the original message, only later or never. Paxos allows both, and its rounds go on meanwhile. The
/// sender sends only the difference from a state that both have, so a voter that is still behind after one transfer catches up with a shorter one.
/// </remarks>
internal sealed class StateTransfer
{
    /// <summary>The number of the acceptor's last states that are kept. They cover the few rounds by which healthy voters differ.</summary>
    private const int MaxRecent = 32;

    private const int MaxSenders = 32;

    private readonly PaxosContext _context;
    private readonly TransferTiming _timing;
    private readonly Dictionary<NodeId, StateSender> _senders = [];
    private readonly RecentStates _recent = new(MaxRecent);
    private readonly StateReceiver _receiver;
    private readonly VoterStateCache _votes;
    private RegisterValue? _accepted;
    private (RegisterValue? Value, Instant Until) _staged;
    private Instant _cleanUpAt = Instant.Never;

    public StateTransfer(PaxosContext context)
    {
        _context = context;
        _timing = context.Setup.TransferTiming;
        _receiver = new StateReceiver(context, GetOwnStates);
        _votes = new VoterStateCache(_timing.VoterRetention);
    }

    public Instant NextDeadline => Instant.Min(_receiver.NextDeadline, _cleanUpAt);

    /// <summary>Whether this node is fetching a state, and so cannot vote on the latest one yet.</summary>
    public bool IsFetching => _receiver.IsFetching;

    /// <summary>Gets a received message with its large state in place of the placeholder, or null if that state must be fetched first.</summary>
    public T? Admit<T>(Instant now, NodeInstance from, T message)
        where T : class
    {
        if (message is Accepted vote)
        {
            _votes.OnVote(now, vote);
        }

        if (FullValueAccessor.In(message) is not { State: StatePlaceholder } value)
        {
            return message;
        }

        if ((Find(value.Position) ?? _senders.GetValueOrDefault(from.Id)?.FindOffer(value.Position)) is { } state)
        {
            return FullValueAccessor.WithState(message, state);
        }

        if (WithoutOutdatedValue(message, value) is T reply)
        {
            return reply;
        }

        _receiver.Hold(now, from, message, value.Position);
        return null;
    }

    /// <summary>Sends a chunk. Returns false if the request was not the next one of a transfer.</summary>
    public bool OnFetch(Instant now, NodeInstance from, FetchChunk request)
    {
        var sender = _senders.GetValueOrDefault(from.Id) ?? new StateSender(_timing, _context.Setup.Format.Empty);
        if (sender.OnFetch(now, from, request, position => Find(position) ?? _votes.Find(position)) is not { } chunk)
        {
            return false;
        }

        _context.Outbox.Replies.Add(new DurableReply(from, chunk with { From = _context.Setup.Acceptor, Tag = request.Tag }, null, null));
        return chunk.Target != Position.None;
    }

    /// <inheritdoc cref="StateReceiver.OnChunk"/>
    public List<(NodeInstance From, object Message)>? OnChunk(Instant now, NodeId from, StateChunk chunk) => _receiver.OnChunk(now, from, chunk);

    /// <summary>Takes the large states out of the outbox, and continues the transfers. Call it at the end of each call to the engine.</summary>
    public void Update(Instant now)
    {
        if (_context.Acceptor.Value is { State.IsLarge: true } value && !ReferenceEquals(value, _accepted))
        {
            _recent.Add(value.Position, value.State, now + _timing.Retention);
            _votes.OnAccepted(now, _context.Acceptor.AcceptedBallot, value, _context.Acceptor.AcceptedBallot.Proposer == _context.Setup.Self);
            _context.Proposer.ForgetBefore(value);
        }

        _accepted = _context.Acceptor.Value;
        _receiver.Update(now);
        OfferOutgoingStates(now);
        CleanUp(now);
    }

    /// <summary>
    /// Rewrites the reply of a voter that is behind this node's acceptor, so that its state need not be fetched. Returns null for other messages.
    /// </summary>
    private AcceptorReply? WithoutOutdatedValue(object message, RegisterValue value)
    {
        if (_context.Acceptor.Value is not { Configuration.Epoch: > 0 } own || own.GetRegisterId(default) != value.GetRegisterId(default))
        {
            return null;
        }

        return message switch
        {
            Promise promise => FullValueAccessor.WithLaterValue(promise, _context.Acceptor),
            QueryReply report when report.Accepted < _context.Acceptor.AcceptedBallot => report with { Delta = null },
            _ => null,
        };
    }

    /// <summary>Replaces the large states in the new messages of the outbox with placeholders, and keeps the states for their receivers to fetch.</summary>
    private void OfferOutgoingStates(Instant now)
    {
        var outbox = _context.Outbox;
        ref var sendable = ref outbox.Sendable;
        for (; sendable.Requests < outbox.Requests.Count; sendable.Requests++)
        {
            var (to, request) = outbox.Requests[sendable.Requests];
            outbox.Requests[sendable.Requests] = (to, Offer(now, to, request));
        }

        for (; sendable.Replies < outbox.Replies.Count; sendable.Replies++)
        {
            var gated = outbox.Replies[sendable.Replies];
            if (gated.Reply is not null)
            {
                outbox.Replies[sendable.Replies] = gated with { Reply = Offer(now, gated.To.Id, gated.Reply) };
            }
        }

        for (; sendable.Answers < outbox.Answers.Count; sendable.Answers++)
        {
            var answer = outbox.Answers[sendable.Answers];
            outbox.Answers[sendable.Answers] = Offer(now, answer.Id.Session.Id, answer);
        }
    }

    private T Offer<T>(Instant now, NodeId to, T message)
        where T : class
    {
        if (FullValueAccessor.In(message) is not { State.IsLarge: true } value)
        {
            return message;
        }

        if (!_senders.TryGetValue(to, out var sender))
        {
            if (_senders.Count == MaxSenders)
            {
                _senders.Remove(_senders.MinBy(static other => other.Value.Until).Key);
            }

            sender = new StateSender(_timing, _context.Setup.Format.Empty);
            _senders[to] = sender;
        }

        sender.Offer(now, value);
        return FullValueAccessor.WithState(message, StatePlaceholder.Instance);
    }

    private IRegisterState? Find(Position position) => GetOwnStates().FirstOrDefault(own => own.Position == position).State;

    /// <summary>Lists the large states that this node has, the best basis for a transfer first.</summary>
    private IEnumerable<(Position Position, IRegisterState State)> GetOwnStates()
    {
        RegisterValue?[] values = [_context.Acceptor.Value, _context.Acceptor.Staged, _context.Known, _context.Acceptor.PreviousValue];
        return _receiver.Fetched.All
            .Concat(values.OfType<RegisterValue>().Where(static value => value.State.IsLarge).SelectMany(PositionsOf))
            .Concat(_recent.All);

        // The first value of the next epoch has the same state as a sealed value.
        static IEnumerable<(Position, IRegisterState)> PositionsOf(RegisterValue value) => value.NextConfiguration is { } next
            ? [(value.Position, value.State), (value.Position.StartOfNextEpoch(next), value.State)]
            : [(value.Position, value.State)];
    }

    /// <summary>Drops the states that no transfer has needed for a while, so that an idle node holds only its current one.</summary>
    private void CleanUp(Instant now)
    {
        var staged = _context.Acceptor.Staged is { State.IsLarge: true } large ? large : null;
        if (!ReferenceEquals(staged, _staged.Value))
        {
            _staged = (staged, now + _timing.VoterRetention);
        }

        if (now >= _cleanUpAt)
        {
            Expire(now);
            _cleanUpAt = Instant.Never;
        }

        if (_cleanUpAt == Instant.Never && HasStatesToExpire())
        {
            _cleanUpAt = now + _timing.StallTimeout;
        }
    }

    private void Expire(Instant now)
    {
        if (_staged.Value is not null && now >= _staged.Until)
        {
            _context.Acceptor.DropStaged();
        }

        _votes.Expire(now);
        _recent.Expire(now);
        _receiver.Fetched.Expire(now);
        foreach (var (node, _) in _senders.Where(sender => sender.Value.Until <= now))
        {
            _senders.Remove(node);
        }
    }

    private bool HasStatesToExpire()
    {
        var hasTransferStates = _senders.Count > 0 || !_recent.IsEmpty || !_receiver.Fetched.IsEmpty;
        if (hasTransferStates || _staged.Value is not null)
        {
            return true;
        }

        return _accepted is { State.IsLarge: true } && _votes.HasUnconfirmed;
    }
}
