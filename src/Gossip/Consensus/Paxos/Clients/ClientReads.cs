using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Runs the reads of one node. One query of the acceptors serves all reads that were requested before the query started. Later reads wait for the next query,
/// because a query only guarantees the value that was current when it started. Pure (no I/O or clocks).
/// </summary>
/// <remarks>See <see cref="RegisterClient"/> for the meaning of <paramref name="own"/>.</remarks>
internal sealed class ClientReads(NodeId self, ClientTiming timing, ClientOutbox outbox, Acceptor? own = null, IClientNetwork? network = null)
{
    /// <summary>A deadline that is always in the past.</summary>
    private static readonly Instant Immediately = Instant.Zero;

    /// <summary>
    /// The lowest tag of a read query. A reply echoes the tag of its request, and the proposer on the same node uses lower tags, so the tag shows where a
    /// reply belongs.
    /// </summary>
    public const ulong FirstTag = 1UL << 63;

    /// <summary>The attempts whose replies count. They cover ten seconds of retries.</summary>
    private const int MaxAttempts = 8;

    private readonly List<ReadAttempt> _attempts = [];
    private readonly List<WaitingRead> _queued = [];
    private readonly List<WaitingRead> _inFlight = [];

    /// <summary>The tickets of the reads whose questions were sent last, in their order.</summary>
    private Ticket[] _asked = [];
    private Instant _queuedDeadline = Instant.Never;
    private Instant _inFlightDeadline = Instant.Never;
    private ReadAttempt? _current;
    private ulong _tag = FirstTag;
    private uint _nextDataSource = own is null ? 0u : self.Prefix[^1]; // spreads the nodes that ask questions over the voters
    private bool _wasValueMissing;
    private Instant _retryAt = Instant.Never;
    private TimeSpan _timeout = timing.Timeout;
    private bool _isConfirming;

    /// <summary>When the query began, or a voter that owes its reply last answered a heartbeat.</summary>
    private Instant _contactAt;

    /// <summary>The unanswered requests of the latest attempt, which an error names.</summary>
    private List<AcceptorRequest> _unanswered = [];
    private readonly HashSet<AcceptorId> _unreachable = [];

    public CachedValue Known { get; } = new(own);

    /// <summary>The serial for new changes. Reads renew it, so that a change after a read needs no extra round.</summary>
    public RecentSerial Serial { get; } = new();

    public int WaitingCount => _queued.Count + _inFlight.Count;

    public Instant NextDeadline => Instant.Min(_retryAt, Instant.Min(_queuedDeadline, _inFlightDeadline));

    /// <summary>The latest deadline of the reads that the current query serves.</summary>
    public Instant LastDeadline => _inFlight.Count == 0 ? Instant.Zero : _inFlight.Max(read => read.Deadline);

    public void Add(Ticket ticket, Instant deadline, IReadQuery? question)
    {
        _queued.Add(new WaitingRead(ticket, deadline, question, FirstAttempt: _tag + 1));
        _queuedDeadline = Instant.Min(_queuedDeadline, deadline);
    }

    /// <summary>Whether a reply is for a read, and not for the node's proposer.</summary>
    public static bool IsForRead(AcceptorReply reply) => reply.Tag >= FirstTag;

    public bool IsCurrentQuery(ulong tag) => _current?.Tag == tag;

    /// <inheritdoc cref="RegisterClient.FindAwaitedNodes"/>
    public IEnumerable<NodeId> FindAwaitedNodes(Instant since) =>
        _attempts.Where(attempt => attempt.StartedAt <= since).SelectMany(static attempt => attempt.Silent).Select(static voter => voter.Node);

    /// <summary>Whether the query has timed out, and the answers show no value that a majority agrees on.</summary>
    public bool IsContested(Instant now) => now >= _retryAt && _current is { Query.IsContested: true } && !IsDataArriving(now);

    /// <summary>Starts a query if a read is waiting. Restarts the current query if it has timed out or the epoch has changed.</summary>
    public void Update(Instant now, RegisterId register, Configuration configuration)
    {
        var isSameEpoch = _current?.Query.Register == register;
        var hasTimedOut = _current is not null && now >= _retryAt;
        var mayKeepWaiting = isSameEpoch && !hasTimedOut;
        if (_isConfirming || mayKeepWaiting || WaitingCount == 0)
        {
            return;
        }

        if (!isSameEpoch)
        {
            _attempts.Clear();
            _contactAt = now;
        }
        else if (IsDataArriving(now))
        {
            _retryAt = now + timing.Timeout;
            return;
        }

        if (hasTimedOut && _retryAt != Immediately)
        {
            _timeout = TimeSpan.FromTicks(Math.Min(_timeout.Ticks * 2, timing.TimeoutMax.Ticks));
        }

        // A voter that lacks only the other voters' positions needs no data from them.
        var lacksOnlyPositions = _current is { AwaitsData: false, Query.IsAnswered: false } && _current.Query.DataSource == own?.Self;
        var isRetry = _current is not null && !lacksOnlyPositions;
        var dataSource = ChooseDataSource(register, configuration, isRetry);

        // A source that still owes its data gets the same request again, which the ResendFilter recognises.
        _current = _attempts.Find(attempt => attempt.Query.DataSource == dataSource && attempt.AwaitsData)
            ?? BeginAttempt(now, register, configuration, dataSource, readsOwn: own?.Self == dataSource && !isRetry);
        _unanswered = _current.Unanswered;
        outbox.Requests.AddRange(_unanswered);
        _unreachable.Clear();
        _retryAt = now + _timeout;
    }

    /// <summary>Encodes the questions of the reads that the current query serves. Returns null if one of them needs the whole value.</summary>
    public ReadQueries? CollectQuestions()
    {
        _asked = [];
        if (own is null || _inFlight.Exists(static read => read.Question is null))
        {
            return null;
        }

        var reads = _inFlight.Take(ReadQueries.MaxCount);
        _asked = [.. reads.Select(static read => read.Ticket)];
        return new ReadQueries([.. reads.Select(static read => new EncodedItem(read.Question!.Encode()))]);
    }

    /// <summary>Handles a reply. Returns true if the query is inconclusive, so that a proposer must run a Paxos round to determine the current value.</summary>
    public bool OnReply(Instant now, AcceptorReply reply)
    {
        if (_attempts.Find(attempt => attempt.Tag == reply.Tag) is not { Query: var query } attempt)
        {
            return false;
        }

        attempt.OnReply(reply.From);
        switch (query.OnReply(reply, out var value))
        {
            case ReadStatus.Current when value is null:
                Serial.Set(attempt.StartedAt, query.QueryResults!.Serial);
                CompleteReads(query.QueryResults, query.DataSource.Node, attempt.Asked);
                return false;
            case ReadStatus.Current when !value.HistoryId.IsNone: // a register that does not exist yet cannot be read
                Serial.Set(attempt.StartedAt, value.Serial);
                Known.Set(value, ((QueryReply)reply).Accepted);
                CompleteReads(value, attempt.Tag);
                return false;
            case var _ when !IsCurrentQuery(attempt.Tag):
                return false;
            case ReadStatus.ValueMissing when _wasValueMissing: // writes keep overtaking the query, but a round always returns its value
            case ReadStatus.Undecided:
            case ReadStatus.Moved: // the epoch has ended, and a proposer may still have to open the next one
                return true;
            case ReadStatus.ValueMissing:
                _retryAt = Immediately; // to ask another acceptor for the value
                _wasValueMissing = own is not null;
                return false;
            default:
                return IsContestedAmongReachable();
        }
    }

    /// <summary>
    /// Repeats the unanswered requests if a voter that owes its reply is heard after a silence. A voter that answers all along is only slow.
    /// </summary>
    public void OnHeartbeatReply(Instant now, NodeId from)
    {
        if (!BootstrapWait(from))
        {
            return;
        }

        if (now - _contactAt >= timing.TakeoverTimeout)
        {
            AskAgain(now);
        }

        _contactAt = now;
    }

    /// <summary>Repeats the unanswered requests if the replaced connection may have lost one of them, or its reply.</summary>
    public void OnConnectionReplaced(Instant now, NodeId node)
    {
        if (BootstrapWait(node))
        {
            AskAgain(now);
        }
    }

    /// <summary>Stops waiting for the answer of an unreachable node. Returns true if the query is inconclusive, so that a proposer must run a round.</summary>
    public bool OnUnreachable(NodeId node)
    {
        if (_current is null)
        {
            return false;
        }

        _unreachable.UnionWith(_current.Silent.Where(acceptor => acceptor.Node == node));
        return IsContestedAmongReachable();
    }

    /// <summary>
    /// Waits for the round that was requested to determine the current value. No query starts in the meantime. Reads that arrive later wait for the next
    /// query, because they may need a newer value than the round finds.
    /// </summary>
    public void AwaitConfirmation()
    {
        _isConfirming = true;
        _current = null;
        _attempts.Clear();
        _retryAt = Instant.Never;
    }

    /// <summary>
    /// Handles the proposer's answer to the requested round. Returns the chosen value, if the answer contains it. A value from a different register is
    /// ignored.
    /// </summary>
    public RegisterValue? OnConfirmed(NodeId from, ProposalAnswer answer, RegisterId register)
    {
        _isConfirming = false;
        if (answer.QueryResults is { } queryResults && queryResults.Register == register.Id)
        {
            CompleteReads(queryResults, from, _asked);
        }

        if (answer.Delta?.ApplyTo(Known.Value) is not { } value || (register.Epoch > 0 && value.HistoryId.Incarnation != register.Id))
        {
            return null;
        }

        Known.Set(value, answer.Ballot);
        CompleteReads(value, _tag);
        return value;
    }

    /// <summary>
    /// Records the value that was chosen with one of this node's changes. If the acceptors are lost later, a node that keeps a value still has a
    /// copy that includes the changes that it reported as done.
    /// </summary>
    public void Learn(ProposalAnswer answer, RegisterId register)
    {
        Known.OnHeight(answer.Height);
        if (answer.Delta?.ApplyTo(Known.Value) is { } value && value.HistoryId.Incarnation == register.Id)
        {
            Known.Set(value, answer.Ballot);
        }
    }

    public void Expire(Instant now)
    {
        if (_queuedDeadline <= now)
        {
            _queuedDeadline = Expire(_queued, now);
        }

        if (_inFlightDeadline <= now)
        {
            _inFlightDeadline = Expire(_inFlight, now);
        }

        if (_inFlight.Count == 0)
        {
            ResetQuery();
        }
    }

    public void Stop()
    {
        foreach (var (ticket, _, _, _) in _queued.Concat(_inFlight))
        {
            outbox.Results.Add(new ClientResult(ticket, ClientStatus.Stopped));
        }

        _queued.Clear();
        _inFlight.Clear();
        _queuedDeadline = Instant.Never;
        _inFlightDeadline = Instant.Never;
        ResetQuery();
    }

    private bool BootstrapWait(NodeId node) => _current?.Silent.Any(voter => voter.Node == node) == true;

    /// <summary>
    /// Repeats the unanswered requests, and ends the backoff. The next attempt would ask another voter for the data too, so the present source first gets
    /// time to begin sending.
    /// </summary>
    private void AskAgain(Instant now)
    {
        outbox.Requests.AddRange(_current!.Unanswered);
        _retryAt = Instant.Min(_retryAt, now + (2 * timing.Timeout));
    }

    /// <summary>Asking another voter for data that is arriving would only halve the bandwidth for it.</summary>
    private bool IsDataArriving(Instant now) => _retryAt != Immediately && _attempts.Exists(attempt =>
        attempt.AwaitsData && now - attempt.StartedAt < timing.TimeoutMax && network?.IsReceivingFrom(attempt.Query.DataSource.Node) == true);

    private ReadAttempt BeginAttempt(Instant now, RegisterId register, Configuration configuration, AcceptorId dataSource, bool readsOwn)
    {
        _inFlightDeadline = Instant.Min(_inFlightDeadline, _queuedDeadline);
        _queuedDeadline = Instant.Never;
        _inFlight.AddRange(_queued);
        _queued.Clear();
        var query = new QuorumRead(register, configuration, readsOwn ? own!.Value : Known.Value, dataSource, ++_tag, own);
        var questions = readsOwn ? null : CollectQuestions();
        var attempt = new ReadAttempt(query, _tag, now, questions is null ? [] : _asked);
        query.Begin(questions, attempt.Unanswered);
        if (_attempts.Count == MaxAttempts)
        {
            _attempts.RemoveAt(0);
        }

        _attempts.Add(attempt);
        return attempt;
    }

    /// <summary>
    /// Whether waiting longer is pointless: some acceptors are unreachable, all others have answered, and no majority agrees. If a majority agrees but the
    /// value itself has not arrived, schedules an immediate query that asks another acceptor for it.
    /// </summary>
    private bool IsContestedAmongReachable()
    {
        if (_unreachable.Count == 0 || _current?.Query is not { IsAnswered: true } query || !_unreachable.IsSupersetOf(_current.Silent))
        {
            return false;
        }

        if (query.IsContested)
        {
            return true;
        }

        _retryAt = Immediately;
        return false;
    }

    /// <summary>
    /// Chooses the acceptor that is asked for the data: the node's own at the first attempt. A reader with questions needs its source in every query, so it
    /// keeps one until a query fails.
    /// </summary>
    private AcceptorId ChooseDataSource(RegisterId register, Configuration configuration, bool isRetry)
    {
        var voters = configuration.Acceptors;
        var local = voters.FirstOrDefault(acceptor => acceptor.Node == self);
        var isLocalUsable = own is null || (own.Self == local && own.Register == register);
        if (local != default && !isRetry && isLocalUsable)
        {
            return local;
        }

        var keepsSource = own is not null;
        if (keepsSource && isRetry)
        {
            _nextDataSource++;
        }

        var source = voters[(int)(_nextDataSource % (uint)voters.Length)];
        if (!keepsSource)
        {
            _nextDataSource++;
        }

        return source;
    }

    /// <summary>Completes the reads that have answers. The next query serves the others.</summary>
    private void CompleteReads(ReadQueryResults queryResults, NodeId source, Ticket[] asked)
    {
        Known.OnHeight(queryResults.Height);
        var answered = 0;
        for (var i = 0; i < Math.Min(queryResults.Answers.Length, asked.Length) && answered < _inFlight.Count; i++)
        {
            if (_inFlight[answered].Ticket == asked[i]) // otherwise the read has timed out
            {
                outbox.Results.Add(new ClientResult(asked[i], ClientStatus.Done, queryResults.Answers[i].Body) { Source = source });
                answered++;
            }
        }

        RemoveAnswered(answered);
    }

    /// <summary>Completes the reads that began before an attempt. The next query serves the others.</summary>
    private void CompleteReads(RegisterValue value, ulong attempt)
    {
        var answered = 0;
        while (answered < _inFlight.Count && _inFlight[answered].FirstAttempt <= attempt)
        {
            outbox.Results.Add(new ClientResult(_inFlight[answered].Ticket, ClientStatus.Done, default, value));
            answered++;
        }

        RemoveAnswered(answered);
    }

    private void RemoveAnswered(int count)
    {
        _inFlight.RemoveRange(0, count);
        if (_inFlight.Count == 0)
        {
            _inFlightDeadline = Instant.Never;
        }

        _timeout = timing.Timeout;
        ResetQuery();
    }

    private void ResetQuery()
    {
        _current = null;
        _attempts.Clear();
        _isConfirming = false;
        _wasValueMissing = false;
        _retryAt = Instant.Never;
    }

    /// <summary>Ends the reads whose deadline has passed, and returns the earliest deadline of the others.</summary>
    private Instant Expire(List<WaitingRead> reads, Instant now)
    {
        foreach (var (ticket, deadline, _, _) in reads)
        {
            if (deadline <= now)
            {
                outbox.Results.Add(new ClientResult(ticket, ClientStatus.NotSent, default, null, [.. _unanswered.Select(static request => request.To)]));
            }
        }

        reads.RemoveAll(read => read.Deadline <= now);
        return reads.Count == 0 ? Instant.Never : reads.Min(static read => read.Deadline);
    }

    /// <summary>A read, with the tag of the first attempt that starts after it.</summary>
    private readonly record struct WaitingRead(Ticket Ticket, Instant Deadline, IReadQuery? Question, ulong FirstAttempt);
}
