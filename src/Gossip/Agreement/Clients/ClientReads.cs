namespace Gossip.Agreement;

/// <summary>
/// Runs the reads of one node. One query of the acceptors serves all reads that were requested before the query started. Later reads wait for the next query,
/// because a query only guarantees the value that was current when it started. Pure (no I/O or clocks).
/// </summary>
internal sealed class ClientReads(NodeId self, ClientTiming timing, ClientOutbox outbox)
{
    /// <summary>A deadline that is always in the past.</summary>
    private const long Immediately = 0;

    /// <summary>
    /// The lowest tag of a read query. A reply echoes the tag of its request, and the proposer on the same node uses lower tags, so the tag shows where a
    /// reply belongs.
    /// </summary>
    public const ulong FirstTag = 1UL << 63;

    private readonly List<(long Ticket, long Deadline)> _queued = [];
    private readonly List<(long Ticket, long Deadline)> _inFlight = [];
    private long _queuedDeadline = long.MaxValue;
    private long _inFlightDeadline = long.MaxValue;
    private QuorumRead? _query;
    private ulong _tag = FirstTag;
    private uint _nextDataSource;
    private long _queriedAt;
    private long _retryAt = long.MaxValue;
    private TimeSpan _timeout = timing.Timeout;
    private bool _confirming;
    private HashSet<AcceptorId> _silent = [];
    private readonly HashSet<AcceptorId> _unreachable = [];

    public RegisterValue? Known { get; private set; }

    /// <summary>The ballot in which <see cref="Known"/>, the latest value that this node knows, was chosen.</summary>
    public Ballot KnownBallot { get; private set; }

    /// <summary>The serial for new changes. Reads renew it, so that a change after a read needs no extra round.</summary>
    public RecentSerial Serial { get; } = new();

    public int WaitingCount => _queued.Count + _inFlight.Count;

    public long NextDeadline => Math.Min(_retryAt, Math.Min(_queuedDeadline, _inFlightDeadline));

    /// <summary>The latest deadline of the reads that the current query serves.</summary>
    public long LastDeadline => _inFlight.Count == 0 ? 0 : _inFlight.Max(read => read.Deadline);

    public void Add(long ticket, long deadline)
    {
        _queued.Add((ticket, deadline));
        _queuedDeadline = Math.Min(_queuedDeadline, deadline);
    }

    /// <summary>Whether a reply is for a read, and not for the node's proposer.</summary>
    public static bool IsForRead(AcceptorReply reply) => reply.Tag >= FirstTag;

    public bool IsCurrentQuery(ulong tag) => _query is not null && tag == _tag;

    /// <summary>Whether the query has timed out, and the answers show no value that a majority agrees on.</summary>
    public bool IsContested(long now) => now >= _retryAt && _query is { IsContested: true };

    /// <summary>Starts a query if a read is waiting. Restarts the current query if it has timed out or the epoch has changed.</summary>
    public void Update(long now, RegisterId register, Configuration configuration)
    {
        var hasTimedOut = _query is not null && now >= _retryAt;
        var isInProgress = _query is not null && _query.Register == register && !hasTimedOut;
        if (_confirming || isInProgress || WaitingCount == 0)
        {
            return;
        }

        if (hasTimedOut && _retryAt != Immediately)
        {
            // Double the timeout. Replies to an earlier query do not count, so distant acceptors might otherwise never answer in time.
            _timeout = TimeSpan.FromTicks(Math.Min(_timeout.Ticks * 2, timing.TimeoutMax.Ticks));
        }

        (_inFlightDeadline, _queuedDeadline) = (Math.Min(_inFlightDeadline, _queuedDeadline), long.MaxValue);
        _inFlight.AddRange(_queued);
        _queued.Clear();
        var own = configuration.Acceptors.FirstOrDefault(acceptor => acceptor.Node == self);
        var dataSource = own != default && _query is null ? own : configuration.Acceptors[(int)(_nextDataSource++ % (uint)configuration.Acceptors.Length)];
        _silent = [.. configuration.Acceptors];
        _unreachable.Clear();
        _query = QuorumRead.Begin(register, configuration, Known, dataSource, ++_tag, outbox.Requests);
        (_queriedAt, _retryAt) = (now, now + _timeout.Ticks);
    }

    /// <summary>Handles a reply. Returns true if the query is inconclusive, so that a proposer must run a Paxos round to determine the current value.</summary>
    public bool OnReply(AcceptorReply reply)
    {
        if (_query is null || reply.Tag != _tag)
        {
            return false;
        }

        _silent.Remove(reply.From);
        switch (_query.OnReply(reply, out var value))
        {
            case ReadStatus.Current when !value!.Lineage.IsNone: // a register that does not exist yet cannot be read
                Serial.Set(_queriedAt, value.Serial);
                CompleteReads(value, ((Report)reply).Accepted);
                return false;
            case ReadStatus.Undecided:
            case ReadStatus.Moved: // the epoch has ended, and a proposer may still have to open the next one
                return true;
            case ReadStatus.ValueMissing:
                _retryAt = Immediately; // asks another acceptor for the value at once
                return false;
            default:
                return IsContestedAmongReachable();
        }
    }

    /// <summary>Stops waiting for the answer of an unreachable node. Returns true if the query is inconclusive, so that a proposer must run a round.</summary>
    public bool OnUnreachable(NodeId node)
    {
        if (_query is null)
        {
            return false;
        }

        _unreachable.UnionWith(_silent.Where(acceptor => acceptor.Node == node));
        return IsContestedAmongReachable();
    }

    /// <summary>
    /// Waits for the round that was requested to determine the current value. No query starts in the meantime. Reads that arrive later wait for the next
    /// query, because they may need a newer value than the round finds.
    /// </summary>
    public void AwaitConfirmation()
    {
        _confirming = true;
        _query = null;
        _retryAt = long.MaxValue;
    }

    /// <summary>
    /// Handles the proposer's answer to the requested round. Returns the chosen value, if the answer contains it. A value from a different register is
    /// ignored.
    /// </summary>
    public RegisterValue? OnConfirmed(ProposalAnswer answer, RegisterId register)
    {
        _confirming = false;
        if (answer.Delta?.ApplyTo(Known) is not { } value || (register.Epoch > 0 && value.Lineage.Incarnation != register.Id))
        {
            return null;
        }

        CompleteReads(value, answer.Ballot);
        return value;
    }

    /// <summary>
    /// Records the value that was chosen with one of this node's changes. If the acceptors are lost later, this node still has a copy that includes the
    /// changes that it reported as done.
    /// </summary>
    public void Learn(ProposalAnswer answer, RegisterId register)
    {
        if (answer.Delta?.ApplyTo(Known) is { } value && value.Lineage.Incarnation == register.Id)
        {
            (Known, KnownBallot) = (value, answer.Ballot);
        }
    }

    public void Expire(long now)
    {
        _queuedDeadline = _queuedDeadline <= now ? Expire(_queued, now) : _queuedDeadline;
        _inFlightDeadline = _inFlightDeadline <= now ? Expire(_inFlight, now) : _inFlightDeadline;
        if (_inFlight.Count == 0)
        {
            ResetQuery();
        }
    }

    public void Stop()
    {
        foreach (var (ticket, _) in _queued.Concat(_inFlight))
        {
            outbox.Results.Add(new ClientResult(ticket, ClientStatus.Stopped));
        }

        _queued.Clear();
        _inFlight.Clear();
        (_queuedDeadline, _inFlightDeadline) = (long.MaxValue, long.MaxValue);
        ResetQuery();
    }

    /// <summary>
    /// Whether waiting longer is pointless: some acceptors are unreachable, all others have answered, and no majority agrees. If a majority agrees but the
    /// value itself has not arrived, schedules an immediate query that asks another acceptor for it.
    /// </summary>
    private bool IsContestedAmongReachable()
    {
        if (_unreachable.Count == 0 || _query is not { IsAnswered: true } query || !_silent.IsSubsetOf(_unreachable))
        {
            return false;
        }

        _retryAt = query.IsContested ? _retryAt : Immediately;
        return query.IsContested;
    }

    private void CompleteReads(RegisterValue value, Ballot ballot)
    {
        (Known, KnownBallot) = (value, ballot);
        foreach (var (ticket, _) in _inFlight)
        {
            outbox.Results.Add(new ClientResult(ticket, ClientStatus.Done, default, value));
        }

        _inFlight.Clear();
        (_inFlightDeadline, _timeout) = (long.MaxValue, timing.Timeout);
        ResetQuery();
    }

    private void ResetQuery()
    {
        _query = null;
        _confirming = false;
        _retryAt = long.MaxValue;
    }

    /// <summary>Ends the reads whose deadline has passed, and returns the earliest deadline of the others.</summary>
    private long Expire(List<(long Ticket, long Deadline)> reads, long now)
    {
        foreach (var (ticket, deadline) in reads)
        {
            if (deadline <= now)
            {
                outbox.Results.Add(new ClientResult(ticket, ClientStatus.NotSent, default, null, [.. _silent]));
            }
        }

        reads.RemoveAll(read => read.Deadline <= now);
        return reads.Count == 0 ? long.MaxValue : reads.Min(static read => read.Deadline);
    }
}
