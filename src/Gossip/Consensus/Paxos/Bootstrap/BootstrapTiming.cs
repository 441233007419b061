namespace Gossip.Paxos;

/// <summary>
/// The timing of the bootstrap, which creates a cluster's first register. Longer waits make it less likely that an existing register is overlooked (see
/// docs/internals/agreement.md). Nodes with different timings still create a single register.
/// </summary>
internal sealed record BootstrapTiming
{
    /// <summary>
    /// How long a majority of the bootstrap nodes waits for the remaining ones before it continues without them. A missing node may have a different list, or
    /// know of a register that the others forgot when they restarted without their storage. A node that creates the register alone waits equally long for its
    /// seeds.
    /// </summary>
    public TimeSpan MissingNodesTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long a bootstrap node without a data directory waits after it starts, even if all bootstrap nodes are present. During this time, members that
    /// have a register call it.
    /// </summary>
    public TimeSpan VolatileStartDelay { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The same wait for a node that has an empty data directory, or that creates the register alone. Members try to contact it a few times meanwhile.
    /// </summary>
    public TimeSpan StartDelay { get; init; }

    /// <summary>How long the bootstrap is delayed when only observers (nodes that never vote) report a register. That register may be gone.</summary>
    public TimeSpan ObserverDelay { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How long to wait for a member to report whether it knows a register. A member that has not reported by then is assumed not to take part in the
    /// agreement.
    /// </summary>
    public TimeSpan NoticeTimeout { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// Before a bootstrap node proposes the register, it waits this long for each present node ahead of it in the list. The nodes therefore propose one at a
    /// time.
    /// </summary>
    public TimeSpan Stagger { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a node that was started without options, and did not get the default port, looks for the node at that port.</summary>
    public TimeSpan DeveloperTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>
    /// How long the node at the default port waits if another node without options is present, because that node may already be creating the table.
    /// </summary>
    public TimeSpan DeveloperDefaultPortDelay { get; init; } = TimeSpan.FromMilliseconds(500);
}
