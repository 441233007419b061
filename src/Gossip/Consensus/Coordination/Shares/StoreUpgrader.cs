using Gossip.Runtime;

namespace Gossip.Coordination;

/// <summary>Makes the store large when a call needs that. Thread-safe.</summary>
/// <remarks>A new store is small, as is one in an old directory. Its coordinator enlarges it only in a round that does not commit the clock.</remarks>
internal sealed class StoreUpgrader(INodeContext node)
{
    private readonly Lock _gate = new();
    private Guid _largeRegister;

    /// <summary>Creates the error for a write that a full share has refused.</summary>
    public static CoordinationLimitException CreateError(ShareResult full) =>
        new($"The size in bytes of the store's share '{full.Kind.Name()}'", full.Size, full.Limit, full.Kind.Remedy());

    /// <inheritdoc cref="ICoordination.EnlargeAsync" path="/summary"/>
    public async Task EnlargeAsync(CoordinationHost host, CancellationToken cancellationToken)
    {
        var register = await host.Register.Pump.InvokeAsync(static (engine, _) => engine.HistoryId.Incarnation, cancellationToken).ConfigureAwait(false);
        lock (_gate)
        {
            if (register != Guid.Empty && register == _largeRegister)
            {
                return;
            }
        }

        var result = await host.WriteAsync(new EnlargeStore(), cancellationToken).ConfigureAwait(false);
        if (result.Outcome != CoordinationOutcome.Done)
        {
            throw new CoordinationUnavailableException("The voters did not raise the limits of the store.", mayHaveHappened: false);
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
