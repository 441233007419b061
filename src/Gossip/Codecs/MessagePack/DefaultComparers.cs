namespace Gossip.Codecs;

/// <summary>
/// Until its disposal, this thread reads sets and maps with their default comparers, as Orleans' form of the same value has them. Orleans cannot write the
/// comparers that withstand chosen keys, so a value with one could pass no grain call.
/// </summary>
internal readonly ref struct DefaultComparers
{
    private readonly bool _wereInUse;

    public DefaultComparers()
    {
        _wereInUse = AreInUse;
        AreInUse = true;
    }

    [field: ThreadStatic]
    public static bool AreInUse { get; private set; }

    /// <summary>How many collections this thread has given another comparer than they would otherwise have.</summary>
    [field: ThreadStatic]
    public static int Replaced { get; private set; }

    public static IEqualityComparer<T> Replace<T>()
    {
        if (typeof(T) != typeof(string)) // texts always have their default comparer
        {
            Replaced++;
        }

        return EqualityComparer<T>.Default;
    }

    public void Dispose() => AreInUse = _wereInUse;
}
