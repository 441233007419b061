namespace Gossip.Messaging;

/// <summary>The charge for a message that waits outside its lane, such as a large one whose parts are under way. Disposal gives it back.</summary>
internal readonly struct MemoryLease : IDisposable
{
    private readonly LaneDriver? _charged;
    private readonly CallKind _kind;
    private readonly int _bytes;

    /// <summary>Tries to take the memory. Nothing is counted without a <paramref name="peer"/>.</summary>
    public MemoryLease(LanePeer? peer, CallKind kind, int size, QueueFullMode whenFull)
    {
        if (peer?.Limits.Bounds(whenFull) != true)
        {
            return;
        }

        _kind = kind;
        _bytes = size + PendingCallQuota.Overhead;
        lock (peer.Lane.Gate)
        {
            var calls = peer.Lane.Engine.Calls;
            if (calls.Accounts.TryCharge(kind, _bytes))
            {
                _charged = peer.Lane;
            }
            else
            {
                Refusal = calls.NoMemory;
            }
        }
    }

    /// <summary>The outcome of the message, if it may not wait.</summary>
    public Answer? Refusal { get; }

    public void Dispose()
    {
        if (_charged is null)
        {
            return;
        }

        lock (_charged.Gate)
        {
            _charged.Engine.Calls.Accounts.Refund(_kind, _bytes, slots: 0);
        }
    }
}
