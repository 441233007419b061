using Gossip.Runtime;

namespace Gossip.Coordination;

/// <summary>Makes the store large when a call needs that and all nodes support it. Until then, a rollback to older versions works. Thread-safe.</summary>
internal sealed class StoreGrowth(INodeContext node, UsageMonitor monitor)
{
    /// <summary>How long to wait for news of a voter that is not in the view. The gossip about a voter that has just joined can lag behind.</summary>
    private static readonly TimeSpan UnknownVoterTimeout = TimeSpan.FromSeconds(2);

    private readonly Lock _gate = new();
    private Guid _largeRegister;

    /// <summary>Creates the error for a write that a full share has refused.</summary>
    public static CoordinationLimitException CreateError(ShareResult full) =>
        new($"The size in bytes of the store's share '{full.Kind.Name()}'", full.Size, full.Limit, full.Kind.Remedy());

    /// <summary>
    /// Makes sure that the store accepts a large value. Call this before the value is sent: a small store does not record its refusal, so a late copy of the
    /// write could still succeed.
    /// </summary>
    public Task AdmitAsync(CoordinationHost host, SetEntry set, CancellationToken cancellationToken) => EnlargeAsync(
        host,
        reason => new($"The size in bytes of the value of '{set.Key}'", set.Value.Length, CoordinationLimits.SmallValueBytes, reason),
        cancellationToken);

    /// <summary>Makes room for a write that a small store has refused as full.</summary>
    public Task MakeRoomAsync(CoordinationHost host, WriteStore write, CancellationToken cancellationToken) => EnlargeAsync(
        host,
        reason => new(
            "The size of the store in bytes",
            Math.Max(EstimateSizeAfter(write), CoordinationLimits.SmallStoreBytes + 1),
            CoordinationLimits.SmallStoreBytes,
            $"{reason} Until then, delete entries, or let them expire with SetOptions.TimeToLive."),
        cancellationToken);

    /// <summary>Makes room for a lock that was refused as full.</summary>
    public Task MakeRoomAsync(CoordinationHost host, CoordinationLimitException full, CancellationToken cancellationToken) => EnlargeAsync(
        host,
        reason => new("The size of the store in bytes", full.Size, full.Limit, $"{reason} Until then, delete entries of the store, or hold fewer locks."),
        cancellationToken);

    /// <summary>Estimates the size for an error message. A small store's refusal carries no size, and this node's usage figures can lag.</summary>
    private int EstimateSizeAfter(WriteStore write) =>
        (monitor.Latest?.Sizes.Entries ?? 0) + write.Edits.OfType<SetEntry>().Sum(static set => set.Value.Length);

    /// <inheritdoc cref="ICoordination.EnlargeAsync" path="/summary"/>
    public async Task EnlargeAsync(CoordinationHost host, Func<string, CoordinationLimitException> createError, CancellationToken cancellationToken)
    {
        var (register, voters) = await host.Agreement.Pump
            .InvokeAsync(static (engine, _) => (engine.HistoryId.Incarnation, engine.Configuration), cancellationToken).ConfigureAwait(false);
        lock (_gate)
        {
            if (register != Guid.Empty && register == _largeRegister)
            {
                return;
            }
        }

        if (monitor.Latest is not { IsLarge: true })
        {
            if (OutdatedNode.FindUnknownVoters(node.View, voters).Any())
            {
                using var timeout = new CancellationTokenSource(UnknownVoterTimeout, node.TimeProvider);
                var known = node.Views.WaitForAsync(view => !OutdatedNode.FindUnknownVoters(view, host.Agreement.Voters).Any(), timeout.Token);
                await ((Task)known).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                voters = host.Agreement.Voters;
            }

            if (monitor.FindOutdated(voters) is { Count: > 0 } outdated)
            {
                throw createError(OutdatedNode.DescribeObstacle(outdated));
            }
        }

        var result = await host.WriteAsync(new EnlargeStore(), cancellationToken).ConfigureAwait(false);
        if (result.Outcome != CoordinationOutcome.Done)
        {
            throw createError(OutdatedNode.DescribeObstacle([new OutdatedNode("the voters", HasSmallStore: true)]));
        }

        if (result.Number == 1)
        {
            LockLog.StoreEnlarged(node.Logger);
        }

        lock (_gate)
        {
            _largeRegister = register;
        }
    }
}
