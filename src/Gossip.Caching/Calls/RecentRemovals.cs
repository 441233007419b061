namespace Gossip.Caching;

/// <summary>Lets a removal drop the local copies in the same round in which it reaches the owners. Thread-safe.</summary>
/// <remarks>
/// A member may get a removal before an owner does, and then read the old value there. So it remembers the removal's stamp for <see cref="Memory"/>, and
/// copies no older value. A remover that needs longer than <see cref="LongestRound"/> cannot rely on that, and drops the copies in a second round.
/// </remarks>
internal sealed class RecentRemovals(TimeProvider time)
{
    public static readonly TimeSpan Memory = TimeSpan.FromSeconds(2);
    public static readonly TimeSpan LongestRound = Memory / 2;

    private readonly Lock _gate = new();
    private Period _current = new();
    private Period _previous = new();
    private long _periodStart = time.GetTimestamp();

    /// <summary>Whether a write is the removal of a key that can have local copies.</summary>
    public static bool Concerns(in CacheItem item) => item is { Key: [CacheKeyPrefixes.Hybrid, ..], Value: null };

    /// <param name="key">The application's key.</param>
    /// <param name="stamp">The stamp of its removal.</param>
    public void Add(ReadOnlySpan<char> key, long stamp)
    {
        lock (_gate)
        {
            Forget();
            _current.Add(string.GetHashCode(key, StringComparison.Ordinal), stamp);
        }
    }

    /// <summary>Gets the stamp below which a key's values may have been removed, or 0.</summary>
    public long FloorOf(ReadOnlySpan<char> key)
    {
        lock (_gate)
        {
            Forget();
            var hash = string.GetHashCode(key, StringComparison.Ordinal);
            return Math.Max(_current.FloorOf(hash), _previous.FloorOf(hash));
        }
    }

    private void Forget()
    {
        var age = time.GetElapsedTime(_periodStart);
        if (age >= Memory)
        {
            _previous = age < 2 * Memory ? _current : new();
            _current = new();
            _periodStart = time.GetTimestamp();
        }
    }

    /// <summary>A floor that is too high only costs a copy. So keys can share one: those with the same hash, and all that find no room.</summary>
    private sealed class Period
    {
        private const int MaxKeys = 64 << 10;

        private readonly Dictionary<int, long> _floors = [];
        private long _floorOfOthers;

        public void Add(int hash, long stamp)
        {
            if (_floors.TryGetValue(hash, out var floor) || _floors.Count < MaxKeys)
            {
                _floors[hash] = Math.Max(floor, stamp);
            }
            else
            {
                _floorOfOthers = Math.Max(_floorOfOthers, stamp);
            }
        }

        public long FloorOf(int hash) => _floors.GetValueOrDefault(hash, _floorOfOthers);
    }
}
