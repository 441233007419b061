namespace Gossip.Codecs;

/// <summary>
/// Until its disposal, this thread reads sets and maps with their default comparers, as Orleans' form of the same value has them. Orleans cannot write the
/// collision-resistant comparers, so a value that has one could not be passed to a grain.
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

    /// <summary>The number of collections that this thread has given a default comparer in place of a collision-resistant one.</summary>
    [field: ThreadStatic]
    public static int Replaced { get; private set; }

    public static IEqualityComparer<T> Replace<T>()
    {
        if (typeof(T) != typeof(string)) // strings always have their default comparer
        {
            Replaced++;
        }

        return EqualityComparer<T>.Default;
    }

    public void Dispose() => AreInUse = _wereInUse;
}
