namespace Gossip.Agreement;

/// <summary>
/// The reads of one node. One query of the acceptors serves all reads that were requested before it started. Later ones wait for the next query,
/// because a query returns the value that was current at its start. Pure.
/// </summary>
internal sealed class ClientReads(NodeId self, ClientTiming timing, ClientOutbox outbox)
{
    /// <summary>A deadline that is always in the past.</summary>
    private const long AtOnce = 0;

    /// <summary>The first tag of reads. Tags of the proposer on the same node are lower, so the tag of a reply identifies its receiver.</summary>
    public const ulong FirstTag = 1UL << 63;

    private readonly List<(long Ticket, long Deadline)> _next = [];
    private readonly List<(long Ticket, long Deadline)> _served = [];
    private QuorumRead? _look;
    private ulong _tag = FirstTag;
    private uint _nearest;
    private long _againAt = long.MaxValue;
    private TimeSpan _wait = timing.Timeout;
    private bool _confirming;
    private HashSet<AcceptorId> _silent = [];
    private readonly HashSet<AcceptorId> _unreachable = [];

    public RegisterValue? Known { get; private set; }

    /// <summary>The ballot in which that value was chosen.</summary>
    public Ballot KnownBallot { get; private set; }

    public int Waiting => _next.Count + _served.Count;

    public long NextDeadline
    {
        get
        {
            var next = _againAt;
            foreach (var (_, deadline) in _next)
            {
                next = Math.Min(next, deadline);
            }

            foreach (var (_, deadline) in _served)
            {
                next = Math.Min(next, deadline);
            }

            return next;
        }
    }

    /// <summary>The last deadline of the reads that the current query serves.</summary>
    public long LastDeadline => _served.Count == 0 ? 0 : _served.Max(read => read.Deadline);

    public void Add(long ticket, long deadline) => _next.Add((ticket, deadline));

    /// <summary>Whether a reply is for a read, and not for the node's proposer.</summary>
    public static bool IsForRead(AcceptorReply reply) => reply.Tag >= FirstTag;

    public bool Asked(ulong tag) => _look is not null && tag == _tag;

    /// <summary>Whether the query had enough time, and no majority agrees.</summary>
    public bool IsContested(long now) => now >= _againAt && _look is { IsContested: true };

    /// <summary>Starts a query if a read waits for one. Starts it again in another epoch, or after a wait.</summary>
    public void Update(long now, RegisterId register, Configuration configuration)
    {
        var hasLapsed = _look is not null && now >= _againAt;
        var isUnderWay = _look is not null && _look.Register == register && !hasLapsed;
        if (_confirming || isUnderWay || Waiting == 0)
        {
            return;
        }

        if (hasLapsed && _againAt != AtOnce)
        {
            // Distant acceptors need time to answer, because replies to an earlier query do not count for this one.
            _wait = TimeSpan.FromTicks(Math.Min(_wait.Ticks * 2, timing.TimeoutMax.Ticks));
        }

        _served.AddRange(_next);
        _next.Clear();
        var own = configuration.Acceptors.FirstOrDefault(acceptor => acceptor.Node == self);
        var nearest = own != default && _look is null ? own : configuration.Acceptors[(int)(_nearest++ % (uint)configuration.Acceptors.Length)];
        _silent = [.. configuration.Acceptors];
        _unreachable.Clear();
        _look = QuorumRead.Begin(register, configuration, Known, nearest, ++_tag, outbox.Requests);
        _againAt = now + _wait.Ticks;
    }

    /// <summary>Handles a reply. Returns true when only a round of the proposer can determine the current value.</summary>
    public bool OnReply(AcceptorReply reply)
    {
        if (_look is null || reply.Tag != _tag)
        {
            return false;
        }

        _silent.Remove(reply.From);
        switch (_look.OnReply(reply, out var value))
        {
            case ReadStatus.Current when !value!.Lineage.IsNone: // a register that does not exist yet cannot be read
                Answer(value, ((Report)reply).Accepted);
                return false;
            case ReadStatus.Undecided:
            case ReadStatus.Moved: // the epoch is sealed, and the next one may still have to be opened
                return true;
            case ReadStatus.Missing:
                _againAt = AtOnce; // asks another acceptor for the value at once
                return false;
            default:
                return IsContestedByAllThereAre();
        }
    }

    /// <summary>
    /// Handles a node that cannot be reached, so that its answer is not awaited. Returns true when only a round of the proposer can determine the
    /// current value.
    /// </summary>
    public bool OnUnreachable(NodeId node)
    {
        if (_look is null)
        {
            return false;
        }

        _unreachable.UnionWith(_silent.Where(acceptor => acceptor.Node == node));
        return IsContestedByAllThereAre();
    }

    /// <summary>
    /// Waits for a requested round. No query starts meanwhile, because later reads may need a later value than the one that the round finds.
    /// </summary>
    public void AwaitConfirmation()
    {
        _confirming = true;
        _look = null;
        _againAt = long.MaxValue;
    }

    /// <summary>Handles the end of the round. Returns the chosen value, if the answer contains it. A result of another register is ignored.</summary>
    public RegisterValue? OnConfirmed(ProposalAnswer answer, RegisterId register)
    {
        _confirming = false;
        if (answer.Delta?.From(Known) is not { } value || (register.Epoch > 0 && value.Lineage.Incarnation != register.Register))
        {
            return null;
        }

        Answer(value, answer.Ballot);
        return value;
    }

    /// <summary>
    /// Records the chosen value after a change of this node. If the acceptors are lost, the node still has the results that it returned.
    /// </summary>
    public void Learn(ProposalAnswer answer, RegisterId register)
    {
        if (answer.Delta?.From(Known) is { } value && value.Lineage.Incarnation == register.Register)
        {
            (Known, KnownBallot) = (value, answer.Ballot);
        }
    }

    public void Expire(long now)
    {
        Expire(_next, now);
        Expire(_served, now);
        if (_served.Count == 0)
        {
            Forget();
        }
    }

    public void Stop()
    {
        foreach (var (ticket, _) in _next.Concat(_served))
        {
            outbox.Results.Add(new ClientResult(ticket, ClientStatus.Stopped));
        }

        _next.Clear();
        _served.Clear();
        Forget();
    }

    /// <summary>
    /// Whether all reachable acceptors answered without agreeing, so that waiting does not help. If a majority agrees but lacks the value, another
    /// acceptor is asked for it.
    /// </summary>
    private bool IsContestedByAllThereAre()
    {
        if (_unreachable.Count == 0 || _look is not { IsAnswered: true } look || !_silent.IsSubsetOf(_unreachable))
        {
            return false;
        }

        _againAt = look.IsContested ? _againAt : AtOnce;
        return look.IsContested;
    }

    private void Answer(RegisterValue value, Ballot ballot)
    {
        (Known, KnownBallot) = (value, ballot);
        foreach (var (ticket, _) in _served)
        {
            outbox.Results.Add(new ClientResult(ticket, ClientStatus.Done, default, value));
        }

        _served.Clear();
        _wait = timing.Timeout;
        Forget();
    }

    private void Forget()
    {
        _look = null;
        _confirming = false;
        _againAt = long.MaxValue;
    }

    private void Expire(List<(long Ticket, long Deadline)> reads, long now)
    {
        foreach (var (ticket, deadline) in reads)
        {
            if (deadline <= now)
            {
                outbox.Results.Add(new ClientResult(ticket, ClientStatus.NotSent, default, null, [.. _silent]));
            }
        }

        reads.RemoveAll(read => read.Deadline <= now);
    }
}
