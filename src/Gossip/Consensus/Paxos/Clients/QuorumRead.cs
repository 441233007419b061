namespace Gossip.Paxos;

/// <summary>
/// Reads the register by querying the acceptors once, without writing anything. If a majority reports the same value from the same ballot, that value is
/// chosen (committed). No later value can have been chosen before the query started, because an acceptor in that majority would have reported it. Pure (no
/// I/O or clocks).
/// </summary>
/// <param name="register">The epoch.</param>
/// <param name="configuration">The voters of the epoch.</param>
/// <param name="known">A value that the reader has. If it is current, the acceptors send only its position (revision and digest).</param>
/// <param name="dataSource">The acceptor that is asked for the data that the reader lacks. The others send only their positions.</param>
/// <param name="tag">A number that the replies echo, to tell them from replies to other queries.</param>
/// <param name="own">The reader's acceptor. Its value is used if a majority reports that position.</param>
internal sealed class QuorumRead(RegisterId register, Configuration configuration, RegisterValue? known, AcceptorId dataSource, ulong tag, Acceptor? own = null)
{
    private readonly Dictionary<AcceptorId, QueryReply> _reports = [];
    private readonly HashSet<AcceptorId> _absent = [];

    public RegisterId Register => register;

    public Configuration Configuration => configuration;

    public AcceptorId DataSource => dataSource;

    /// <summary>The data source's answers, once a majority has reported the position that they come from.</summary>
    public ReadQueryResults? QueryResults { get; private set; }

    /// <summary>Whether the data source has sent a delta, and not answers.</summary>
    public bool HasDelta => _reports.GetValueOrDefault(dataSource)?.Delta is not null;

    /// <summary>Whether a majority has answered, whether or not the answers agree.</summary>
    public bool IsAnswered => _reports.Count + _absent.Count >= Configuration.Majority;

    /// <summary>
    /// Whether a majority has answered, but no majority reports the same value. Waiting for the remaining acceptors may not help, because they may be dead.
    /// An acceptor that has not entered the epoch counts as having answered, because only a proposer can bring it in.
    /// </summary>
    public bool IsContested => IsAnswered
        && _reports.Values.CountBy(report => (report.Accepted, report.Position)).All(same => same.Value < Configuration.Majority);

    /// <summary>Starts the query. The data source gets the questions, if there are any, and is also asked for the delta, in case it ignores them.</summary>
    public void Begin(ReadQueries? questions, List<AcceptorRequest> requests)
    {
        foreach (var acceptor in configuration.Acceptors)
        {
            var isSource = acceptor == dataSource;
            requests.Add(new Query(known?.Position ?? Position.None, isSource, isSource ? questions : null) { Register = register, To = acceptor, Tag = tag });
        }
    }

    /// <summary>Handles a reply.</summary>
    /// <param name="reply">The reply.</param>
    /// <param name="value">The current value, once it has been determined. Null if there are <see cref="QueryResults"/> instead.</param>
    public ReadStatus OnReply(AcceptorReply reply, out RegisterValue? value)
    {
        value = null;
        if (reply.Tag != tag)
        {
            return ReadStatus.Pending;
        }

        if (reply is EpochEndedReply)
        {
            return ReadStatus.Moved;
        }

        if (reply is NoAcceptorReply absent && Configuration.Contains(absent.To))
        {
            _absent.Add(absent.To);
        }

        if (reply is not QueryReply report || !Configuration.Contains(report.From))
        {
            return ReadStatus.Pending;
        }

        _absent.Remove(report.From);
        _reports[report.From] = report;
        var same = _reports.Values.Count(other => other.Accepted == report.Accepted && other.Position == report.Position);
        var haveAllReported = _reports.Count == Configuration.Acceptors.Length;
        if (same < Configuration.Majority)
        {
            return haveAllReported ? ReadStatus.Undecided : ReadStatus.Pending;
        }

        value = Find(report.Position);
        if (value is not null)
        {
            return value.IsSealed ? ReadStatus.Moved : ReadStatus.Current;
        }

        if (_reports.GetValueOrDefault(dataSource) is { QueryResults: { } queryResults } source && source.Position == report.Position)
        {
            QueryResults = queryResults;
            return queryResults.IsSealed ? ReadStatus.Moved : ReadStatus.Current;
        }

        return _reports.ContainsKey(dataSource) || haveAllReported ? ReadStatus.ValueMissing : ReadStatus.Pending;
    }

    private RegisterValue? Find(Position position)
    {
        if (own?.Value is { } held && held.Position == position)
        {
            return held;
        }

        if (known?.Position == position)
        {
            return known;
        }

        foreach (var report in _reports.Values)
        {
            if (report.Delta is { } delta && delta.After == position && delta.ApplyTo(known) is { } value)
            {
                return value;
            }
        }

        return null;
    }
}

/// <summary>The result of a query so far.</summary>
internal enum ReadStatus
{
    /// <summary>Not enough acceptors have answered yet.</summary>
    Pending,

    /// <summary>The value is current.</summary>
    Current,

    /// <summary>The epoch is over, so the read must continue in the next one.</summary>
    Moved,

    /// <summary>The acceptors disagree, because a change is in progress. Only a proposer's round can settle whether it takes effect.</summary>
    Undecided,

    /// <summary>A majority agrees on a value, but the acceptor that was asked for the data has a different one. The query must be repeated.</summary>
    ValueMissing,
}
