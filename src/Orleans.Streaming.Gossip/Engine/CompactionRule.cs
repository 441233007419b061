namespace Orleans.Streaming.Gossip;

/// <summary>Which entries are replaced by copies.</summary>
/// <param name="After">How long the store may keep deliveries that are no longer owed.</param>
/// <param name="ExtraNames">
/// The most names of subscribers in a partition, beyond the first few of each batch. The names of a large audience would otherwise fill the backlog.
/// </param>
internal sealed record CompactionRule(TimeSpan After, long ExtraNames)
{
    private const int FreeNames = 4;

    /// <summary>The entries of healthy streams leave much sooner.</summary>
    public static CompactionRule Usual { get; } = new(TimeSpan.FromSeconds(2), ExtraNames: 8192);

    /// <summary>After a skip or a discard, which no crash may undo.</summary>
    public static CompactionRule AtOnce { get; } = new(TimeSpan.Zero, ExtraNames: 8 * Usual.ExtraNames);

    public static long CountExtra(int subscribers) => Math.Max(0, subscribers - FreeNames);
}
