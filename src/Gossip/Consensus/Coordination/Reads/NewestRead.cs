namespace Gossip.Coordination;

/// <summary>
/// The state from which a node has answered its newest read. A further read from it sees all that the node's earlier reads have seen (monotonic reads, Terry
/// et al. 1994), and needs no voters. Thread-safe.
/// </summary>
internal sealed class NewestRead
{
    private readonly Lock _gate = new();

    /// <summary>Weak, because a node that has stopped reading must not keep an old store alive.</summary>
    private readonly WeakReference<CoordinationState?> _state = new(null);
    private Guid _register;
    private long _version;

    /// <summary>Records an answer before its caller gets it. The state is null if another node has answered. Reads can end in any order.</summary>
    public void Record(StoreQueryResult answer, CoordinationState? state)
    {
        lock (_gate)
        {
            if (answer.Version >= _version)
            {
                _register = answer.Register;
                _version = answer.Version;
                _state.SetTarget(state);
            }
            else if (answer.Register != _register)
            {
                _state.SetTarget(null); // the versions of two registers do not say which is newer
            }
        }
    }

    /// <summary>Gets the state, if this node has it and it has reached a version.</summary>
    public (CoordinationState State, Guid Register)? Find(long version)
    {
        lock (_gate)
        {
            return _version >= version && _state.TryGetTarget(out var state) ? (state, _register) : null;
        }
    }
}
