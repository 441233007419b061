using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>A few large states by their positions, each for a limited time. They share most of their memory with each other. Pure (no I/O or clocks).</summary>
internal sealed class RecentStates(int capacity)
{
    private readonly List<(Position Position, IRegisterState State, Instant Until)> _states = [];

    public bool IsEmpty => _states.Count == 0;

    /// <summary>The states, the latest first.</summary>
    public IEnumerable<(Position Position, IRegisterState State)> All =>
        Enumerable.Reverse(_states).Select(static recent => (recent.Position, recent.State));

    public void Add(Position position, IRegisterState state, Instant until)
    {
        var index = _states.FindIndex(recent => recent.Position == position);
        if (index >= 0)
        {
            _states.RemoveAt(index);
        }
        else if (_states.Count == capacity)
        {
            _states.RemoveAt(0);
        }

        _states.Add((position, state, until));
    }

    public IRegisterState? Find(Position position) => _states.Find(recent => recent.Position == position).State;

    public void Expire(Instant now) => _states.RemoveAll(recent => recent.Until <= now);
}
