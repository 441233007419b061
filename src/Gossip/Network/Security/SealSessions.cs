namespace Gossip.Security;

/// <summary>
/// A cache of the senders' sessions (derived key and replay window) for one path: datagrams or connections. When the cache is full, a new session replaces
/// the least recently used one. Only authenticated packets create sessions, so forged packets cannot evict the sessions of members.
/// </summary>
internal sealed class SealSessions(int capacity) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<SealSessionId, LinkedListNode<SealSession>> _byId = [];
    private readonly LinkedList<SealSession> _lruList = new(); // the most recently used first

    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _byId.Count;
            }
        }
    }

    /// <summary>The number of sessions with a cipher. Sessions whose key was removed have none.</summary>
    public int CipherCount
    {
        get
        {
            lock (_gate)
            {
                return _lruList.Count(session => session.HasCipher);
            }
        }
    }

    public int WindowCount
    {
        get
        {
            lock (_gate)
            {
                return _lruList.Count(session => session.HasWindow);
            }
        }
    }

    public SealSession? Find(in SealSessionId id)
    {
        lock (_gate)
        {
            if (!_byId.TryGetValue(id, out var node))
            {
                return null;
            }

            if (node != _lruList.First)
            {
                _lruList.Remove(node);
                _lruList.AddFirst(node);
            }

            return node.Value;
        }
    }

    /// <summary>
    /// Adds a session and returns it. If another thread has already added a session with the same id, returns that session instead. Keeping both would give
    /// the sender two replay windows, and let a replay through.
    /// </summary>
    public SealSession GetOrAdd(SealSession candidate)
    {
        SealSession? toDispose = null;
        var kept = candidate;
        lock (_gate)
        {
            if (_byId.TryGetValue(candidate.Id, out var known))
            {
                kept = known.Value;
                toDispose = candidate;
            }
            else
            {
                if (_byId.Count == capacity)
                {
                    toDispose = _lruList.Last!.Value;
                    _lruList.RemoveLast();
                    _byId.Remove(toDispose.Id);
                }

                _byId.Add(candidate.Id, _lruList.AddFirst(candidate));
            }
        }

        toDispose?.Dispose();
        return kept;
    }

    /// <summary>Disposes the ciphers of keys that are not in the ring.</summary>
    public void DropCiphers(KeyRing ring)
    {
        lock (_gate)
        {
            foreach (var session in _lruList)
            {
                if (!ring.Contains(session.Id.KeyFingerprint))
                {
                    session.DropCipher();
                }
            }
        }
    }

    /// <inheritdoc cref="SealSession.Shrink"/>
    public void Shrink(IReadOnlySet<NodeInstance> senders)
    {
        lock (_gate)
        {
            foreach (var session in _lruList.Where(session => senders.Contains(session.Id.Sender)))
            {
                session.Shrink();
            }
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            foreach (var session in _lruList)
            {
                session.Dispose();
            }

            _lruList.Clear();
            _byId.Clear();
        }
    }
}
