namespace Gossip.Simulation.Registers;

/// <summary>An operation of a history with its times.</summary>
/// <typeparam name="TState">What the operations change.</typeparam>
internal interface IHistoryOperation<TState>
{
    long Begun { get; }

    /// <summary>The time of the answer, or <see cref="long.MaxValue"/> without one.</summary>
    long Ended { get; }

    /// <summary>Runs the operation. Returns null if the answer would differ from the recorded one.</summary>
    TState? Run(TState state);
}

/// <summary>
/// Searches for one order of all operations that explains every answer (Wing and Gong 1993, with stored states as in Lowe 2017). The search is exact
/// and slow, so it suits small histories.
/// </summary>
internal sealed class LinearizationSearch<TState>
    where TState : class
{
    private const int MaxOperations = 63;

    private readonly IReadOnlyList<IHistoryOperation<TState>> _operations;
    private readonly Func<TState, ReadOnlyMemory<byte>> _save;
    private readonly HashSet<(ulong Done, string State)> _seen = [];

    private LinearizationSearch(IReadOnlyList<IHistoryOperation<TState>> operations, Func<TState, ReadOnlyMemory<byte>> save) =>
        (_operations, _save) = (operations, save);

    /// <param name="operations">The operations.</param>
    /// <param name="start">The state before all of them.</param>
    /// <param name="save">Gets the bytes of a state, which are equal for equal states.</param>
    public static bool IsLinearizable(IReadOnlyList<IHistoryOperation<TState>> operations, TState start, Func<TState, ReadOnlyMemory<byte>> save)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(operations.Count, MaxOperations);
        return new LinearizationSearch<TState>(operations, save).Search(0, start);
    }

    private bool Search(ulong done, TState state)
    {
        var open = Enumerable.Range(0, _operations.Count).Where(i => (done & (1UL << i)) == 0).ToList();
        if (open.TrueForAll(i => _operations[i].Ended == long.MaxValue))
        {
            return true; // operations without an answer may not have happened
        }

        if (!_seen.Add((done, Convert.ToHexString(_save(state).Span))))
        {
            return false;
        }

        // The next operation must have begun before any of the others ended.
        var first = open.Min(i => _operations[i].Ended);
        foreach (var i in open.Where(i => _operations[i].Begun <= first))
        {
            if (_operations[i].Run(state) is { } after && Search(done | (1UL << i), after))
            {
                return true;
            }
        }

        return false;
    }
}
