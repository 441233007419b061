namespace Gossip.Paxos;

/// <summary>Counts the votes of one phase of a ballot.</summary>
internal sealed class VoteTally
{
    private readonly HashSet<AcceptorId> _for = [];
    private readonly HashSet<AcceptorId> _against = [];
    private Configuration _configuration = new(0, []);
    private int _needed;

    public bool IsWon => _for.Count >= _needed;

    public int Lacking => _needed - _for.Count;

    /// <summary>Whether so many acceptors have refused that the ballot cannot win.</summary>
    public bool IsLost => _configuration.Acceptors.Length - _against.Count < _needed;

    /// <summary>Whether any acceptor has refused. That acceptor will never agree to this ballot.</summary>
    public bool HasRejections => _against.Count > 0;

    /// <summary>The acceptors that have neither agreed nor refused yet.</summary>
    public IEnumerable<AcceptorId> Missing => _configuration.Acceptors.Where(acceptor => !_for.Contains(acceptor) && !_against.Contains(acceptor));

    /// <param name="configuration">The voters.</param>
    /// <param name="needed">The number of acceptors that must agree, if more than a majority.</param>
    public void Begin(Configuration configuration, int needed = 0)
    {
        _configuration = configuration;
        _needed = Math.Max(needed, configuration.Majority);
        _for.Clear();
        _against.Clear();
    }

    public void Agree(AcceptorId acceptor)
    {
        if (_configuration.Contains(acceptor))
        {
            _for.Add(acceptor);
        }
    }

    public void Refuse(AcceptorId acceptor)
    {
        if (_configuration.Contains(acceptor))
        {
            _against.Add(acceptor);
        }
    }
}
