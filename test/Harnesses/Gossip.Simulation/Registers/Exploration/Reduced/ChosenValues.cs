using System.Collections.Immutable;
using Gossip.Paxos;

namespace Gossip.Simulation.Registers;

/// <summary>All values of a run with their predecessors. They show whether one value contains all changes of another.</summary>
internal sealed class ChosenValues
{
    private readonly Dictionary<Position, RegisterValue> _values = [];
    private readonly Dictionary<Position, Position> _before = [];

    public RegisterValue this[Position position] => _values[position];

    /// <summary>Adds a value and its predecessor.</summary>
    public void Add(RegisterValue value, Position? before)
    {
        if (_values.TryAdd(value.Position, value) && value.NextConfiguration is not null)
        {
            Add(value.OpenNextEpoch(), value.Position);
        }

        if (before is { } from && from != value.Position)
        {
            _before[value.Position] = from;
        }
    }

    /// <summary>Whether a value equals another one or is its predecessor. False if the content of the value does not match its position.</summary>
    public bool IsIn(RegisterValue value, RegisterValue newer)
    {
        if (!_values.TryGetValue(value.Position, out var known) || !Texts(known).SequenceEqual(Texts(value)) || !Texts(newer).StartsWith(Texts(value)))
        {
            return false;
        }

        var at = newer.Position;
        while (at != value.Position)
        {
            if (!_before.TryGetValue(at, out at))
            {
                return false;
            }
        }

        return true;
    }

    public static ReadOnlySpan<string> Texts(RegisterValue value) => ((Notes)value.State).Texts.AsSpan();
}

/// <summary>The acceptors that accepted a value in a ballot, as bits.</summary>
internal readonly record struct OpenVote(Ballot Ballot, RegisterValue Value, int Voters)
{
    public bool IsFor(in OpenVote other) =>
        Ballot == other.Ballot && Value.Position == other.Value.Position && Value.Configuration.Epoch == other.Value.Configuration.Epoch
            && ChosenValues.Texts(Value).SequenceEqual(ChosenValues.Texts(other.Value));
}

/// <summary>The latest chosen value, which contains all earlier ones, and the votes for other values. Immutable.</summary>
internal sealed record ChosenSoFar(RegisterValue Latest, ImmutableArray<OpenVote> Open)
{
    /// <summary>Counts a vote. A value with a majority of votes is chosen, and must contain all values that were chosen before.</summary>
    public ChosenSoFar Count(ChosenValues values, in OpenVote vote, bool forgets)
    {
        if (forgets && values.IsIn(vote.Value, Latest))
        {
            return this; // already chosen, by itself or as a part of a later value
        }

        var open = Open;
        var counted = vote;
        for (var i = 0; i < open.Length; i++)
        {
            if (open[i].IsFor(vote))
            {
                counted = open[i] with { Voters = open[i].Voters | vote.Voters };
                open = open.RemoveAt(i);
                break;
            }
        }

        open = open.Add(counted);
        var value = vote.Value;
        if (int.PopCount(counted.Voters) < value.Configuration.Majority)
        {
            return this with { Open = open };
        }

        var latest = Latest;
        if (!values.IsIn(value, Latest))
        {
            if (!values.IsIn(Latest, value) || ChosenValues.Texts(value).ToArray().Distinct().Count() != ChosenValues.Texts(value).Length)
            {
                throw new ViolationException(ExploredWorld.Rule, $"{Describe(Latest)} and {Describe(value)} were both chosen");
            }

            latest = value.NextConfiguration is null ? value : value.OpenNextEpoch();
        }

        return new ChosenSoFar(latest, forgets ? open.RemoveAll(other => values.IsIn(other.Value, latest)) : open);
    }

    private static string Describe(RegisterValue value) =>
        $"{value.Position} of epoch {value.Configuration.Epoch} with {string.Join(' ', ChosenValues.Texts(value)!)}";
}
