namespace Gossip.Agreement;

/// <summary>
/// The timing of the bootstrap, which determines how careful it is. See docs/agreement.md. Nodes with different values still create one register.
/// </summary>
internal sealed record BootstrapTiming
{
    /// <summary>
    /// The time for which bootstrap nodes wait for the last ones before a majority continues. A node that restarted without its store does not know
    /// whether a register exists, but a missing node may know, or have another list. A node that creates the register alone waits the same time for its seeds.
    /// </summary>
    public TimeSpan Completeness { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The time for which bootstrap nodes without data directories listen after their start, even if all are present. Members that remember them
    /// contact them meanwhile, and report the existing register. It equals the time after which membership contacts a node that just died.
    /// </summary>
    public TimeSpan Listening { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The time by which an observer's report of a register delays the bootstrap. The register may no longer exist.</summary>
    public TimeSpan ObserverDelay { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The time for a member to report what it knows. A member without a report by then does not take part in the agreement.</summary>
    public TimeSpan NoticeTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The time that a bootstrap node waits for each present node before it in the list, so that one node proposes at a time.</summary>
    public TimeSpan Stagger { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>The time for which a node without options and without the default port looks for the node at that port.</summary>
    public TimeSpan DeveloperTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>The time for which the node at the default port waits for a table that a present node without options may be creating.</summary>
    public TimeSpan DeveloperAnnouncement { get; init; } = TimeSpan.FromMilliseconds(500);
}
