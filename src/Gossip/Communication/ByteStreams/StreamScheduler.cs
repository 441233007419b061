using System.Diagnostics.CodeAnalysis;

namespace Gossip.ByteStreams;

/// <summary>Decides which stream of a connection sends the next frame: first those with an urgent frame, then the others round-robin.</summary>
/// <typeparam name="T">The type of a stream.</typeparam>
internal sealed class StreamScheduler<T>
    where T : class
{
    private readonly DistinctQueue _urgent = new();
    private readonly DistinctQueue _normal = new();

    /// <summary>Appends a stream to the urgent or the normal queue, unless it is in that queue already.</summary>
    public void Add(T stream, bool urgent) => (urgent ? _urgent : _normal).Add(stream);

    /// <summary>Gets the stream that sends next.</summary>
    public bool TryPeek([NotNullWhen(true)] out T? stream) => _urgent.TryPeek(out stream) || _normal.TryPeek(out stream);

    /// <summary>Removes the stream that <see cref="TryPeek"/> returns.</summary>
    public void Remove()
    {
        if (!_urgent.Remove())
        {
            _normal.Remove();
        }
    }

    private sealed class DistinctQueue
    {
        private readonly Queue<T> _queue = new();
        private readonly HashSet<T> _members = [];

        public void Add(T stream)
        {
            if (_members.Add(stream))
            {
                _queue.Enqueue(stream);
            }
        }

        public bool TryPeek([NotNullWhen(true)] out T? stream) => _queue.TryPeek(out stream!);

        public bool Remove() => _queue.TryDequeue(out var stream) && _members.Remove(stream);
    }
}
