namespace Gossip.DataProtection;

/// <summary>Limits the reads of the store for cookies with unknown keys, which any visitor can send. Thread-safe.</summary>
internal sealed class UnknownKeyRateLimiter(Func<Task> read)
{
    public const int MaxRunning = 4;

    private const int MaxRemembered = 256;

    private readonly Lock _gate = new();
    private readonly Dictionary<Guid, Task> _reads = [];

    /// <summary>One read for each key is enough, because a key is in the store before any cookie has it.</summary>
    public Task RunAsync(Guid key)
    {
        lock (_gate)
        {
            if (_reads.TryGetValue(key, out var known))
            {
                return known;
            }

            if (_reads.Values.Count(static each => !each.IsCompleted) >= MaxRunning)
            {
                return Task.CompletedTask;
            }

            if (_reads.Count == MaxRemembered)
            {
                _reads.Remove(_reads.First(static each => each.Value.IsCompleted).Key);
            }

            var started = read();
            _reads[key] = started;
            return started;
        }
    }
}
