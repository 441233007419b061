using Gossip.Paxos;

namespace Gossip.Simulation.Registers;

/// <summary>
/// Checks all votes of acceptors. The chosen values must form one chain: one value for each revision, one first value for each epoch, and one
/// incarnation of the first register. A lost register has at most one successor, and no node learns a later decision of it.
/// </summary>
internal sealed class ChosenChain
{
    public const string Rule = "one-chain";

    private readonly Dictionary<(RegisterId Register, Ballot Ballot, Position Position), HashSet<AcceptorId>> _votes = [];
    private readonly Dictionary<(RegisterId Register, Ballot Ballot), Position> _proposals = [];
    private readonly Dictionary<(Guid Incarnation, long Revision), Position> _chosen = [];
    private readonly Dictionary<Position, ReadOnlyMemory<byte>> _states = [];
    private readonly SortedDictionary<long, Configuration> _configurations = [];
    private readonly Dictionary<(RegisterId Register, long Revision), Position> _first = [];
    private readonly HashSet<(RegisterId Register, long Revision)> _split = [];
    private readonly HashSet<HistoryId> _lost = [];
    private readonly HashSet<(Ballot Ballot, Position Position)> _late = [];
    private readonly HashSet<Position> _onlyLate = [];

    /// <summary>The latest register.</summary>
    public HistoryId HistoryId { get; private set; }

    /// <summary>The configurations that were chosen, the latest last.</summary>
    public IEnumerable<Configuration> Configurations => _configurations.Values;

    public long Epoch => _configurations.Count == 0 ? 0 : _configurations.Keys.Last();

    public Configuration? Latest => _configurations.Count == 0 ? null : _configurations.Values.Last();

    /// <summary>The number of chosen values.</summary>
    public int Count => _chosen.Count;

    /// <summary>The number of revisions with votes for more than one value.</summary>
    public int Splits => _split.Count;

    /// <summary>Counts a vote of an acceptor for its value.</summary>
    public void Vote(AcceptorId seat, RegisterId register, Ballot ballot, RegisterValue value)
    {
        var position = value.Position;
        if (value.State is LargeTable large && !_states.TryAdd(position, large.Save()) && !_states[position].Span.SequenceEqual(large.Save().Span))
        {
            throw new ViolationException(Rule, $"{seat} has another table at {position} than the first voter for it");
        }

        if (!_proposals.TryAdd((register, ballot), position) && _proposals[(register, ballot)] != position)
        {
            throw new ViolationException(Rule, $"ballot {ballot} of {register} stands for {_proposals[(register, ballot)]} and for {position}");
        }

        if (!_first.TryAdd((register, position.Revision), position) && _first[(register, position.Revision)] != position)
        {
            _split.Add((register, position.Revision));
        }

        if (!_votes.TryGetValue((register, ballot, position), out var voters))
        {
            _votes[(register, ballot, position)] = voters = [];
        }

        voters.Add(seat);
        if (voters.Count != value.Configuration.Majority)
        {
            return;
        }

        if (_lost.Contains(value.HistoryId))
        {
            // A returning voter can complete a round whose proposer has switched to the successor. That is harmless unless a node learns of it.
            _late.Add((ballot, position));
            _onlyLate.UnionWith(_chosen.GetValueOrDefault((value.HistoryId.Incarnation, position.Revision)) == position ? [] : [position]);
            return;
        }

        Choose(value.HistoryId, position, $"in ballot {ballot} of {register}");
        if (!value.HistoryId.IsNone && HistoryId != value.HistoryId)
        {
            if (!HistoryId.IsNone && !value.HistoryId.Succeeds(HistoryId))
            {
                throw new ViolationException(
                    Rule,
                    $"{value.HistoryId} decides beside {HistoryId}: {position} in ballot {ballot} of {register}, "
                    + $"by {string.Join(' ', voters)} of {value.Configuration}, sealed {value.NextConfiguration}");
            }

            _lost.UnionWith(HistoryId.IsNone ? [] : [HistoryId]);
            HistoryId = value.HistoryId;
            _configurations.Clear();
        }

        if (value.NextConfiguration is { } next)
        {
            if (_configurations.TryGetValue(next.Epoch, out var other) && !other.Equals(next))
            {
                throw new ViolationException(Rule, $"{other} and {next} were sealed");
            }

            _configurations[next.Epoch] = next;
            Choose(value.HistoryId, value.OpenNextEpoch().Position, $"to open epoch {next.Epoch}");
        }
    }

    /// <summary>Checks what a node's proposer and reader take for decided.</summary>
    public void CheckLearned(PaxosEngine engine)
    {
        if (_late.Count > 0 && ((engine.Proposer.Chosen is { } chosen && _late.Contains((engine.Proposer.ChosenBallot, chosen.Position)))
            || (engine.Known is { } known && _onlyLate.Contains(known.Position))))
        {
            throw new ViolationException(Rule, $"{engine.Acceptor.Self} has learned that {engine.Known!.HistoryId} decides beside {HistoryId}");
        }
    }

    private void Choose(HistoryId historyId, Position position, string how)
    {
        var place = (historyId.Incarnation, position.Revision);
        if (!_chosen.TryAdd(place, position) && _chosen[place] != position)
        {
            throw new ViolationException(Rule, $"{_chosen[place]} and {position} were chosen, the latter {how}");
        }
    }
}
