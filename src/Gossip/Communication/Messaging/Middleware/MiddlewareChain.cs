using System.Collections.Immutable;

namespace Gossip.Messaging;

/// <summary>
/// An ordered list of middleware. It can change at any time. A message that is already in the pipeline keeps using the list that it started with.
/// </summary>
internal abstract class MiddlewareChain<TMiddleware>
    where TMiddleware : Delegate
{
    private ImmutableArray<Entry> _entries = [];

    public ImmutableArray<Entry> Entries => _entries;

    public bool IsEmpty => _entries.IsEmpty;

    /// <summary>Adds a middleware at the end. Disposing the result removes it.</summary>
    public IDisposable Add(TMiddleware middleware)
    {
        var entry = new Entry(this, middleware);
        ImmutableInterlocked.Update(ref _entries, entries => entries.Add(entry));
        return entry;
    }

    /// <summary>One registration in the list. The same middleware can be registered several times.</summary>
    internal sealed class Entry(MiddlewareChain<TMiddleware> chain, TMiddleware middleware) : IDisposable
    {
        public TMiddleware Middleware => middleware;

        public void Dispose() => ImmutableInterlocked.Update(ref chain._entries, entries => entries.Remove(this));
    }
}
