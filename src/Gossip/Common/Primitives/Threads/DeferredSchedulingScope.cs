namespace Gossip.Primitives;

/// <summary>
/// A scope in which the work that a thread adds to a <see cref="OrderedWorkQueue"/> gets no thread yet. A thread that overtook the reader of a packet would run
/// out of work after each message, and send each answer alone. Scopes nest, and the outermost one decides.
/// </summary>
internal readonly ref struct DeferredSchedulingScope
{
    [ThreadStatic]
    private static Chains? _current;

    private readonly Chains _chains;
    private readonly bool _runsHere;

    /// <param name="runsHere">Whether this thread runs the work when the scope ends, which saves waking another one. The work may block it for ever.</param>
    public DeferredSchedulingScope(bool runsHere)
    {
        _current ??= new();
        _chains = _current;
        _runsHere = runsHere;
        _chains.Depth++;
    }

    /// <summary>Records that a chain needs a thread. Returns false outside a scope.</summary>
    public static bool TryAdd(OrderedWorkQueue chain)
    {
        if (_current is not { Depth: > 0 } chains)
        {
            return false;
        }

        if (chains.Last != chain)
        {
            Release();
            chains.Last = chain;
        }

        return true;
    }

    /// <summary>Gives the postponed work to another thread, because this one is about to wait or to do more.</summary>
    public static void Release() => _current?.Take()?.ProvideThread();

    public void Dispose()
    {
        if (--_chains.Depth > 0 || _chains.Take() is not { } chain)
        {
            return;
        }

        if (_runsHere)
        {
            chain.RunHere();
        }
        else
        {
            chain.ProvideThread();
        }
    }

    private sealed class Chains
    {
        public int Depth { get; set; }

        public OrderedWorkQueue? Last { get; set; }

        public OrderedWorkQueue? Take()
        {
            var last = Last;
            Last = null;
            return last;
        }
    }
}
