using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Runs beside Orleans' join, which gives up after <see cref="ClusterMembershipOptions.MaxJoinAttemptTime"/> if it cannot reach an active silo. If the
/// <see cref="AddressWatch"/> knows why, the start fails with that cause.
/// </summary>
internal sealed class JoinFailureNotice(AddressWatch watch, TableChoice table, IServiceProvider services, IOptions<ClusterMembershipOptions> membership)
    : ILifecycleParticipant<ISiloLifecycle>, ISiloStatusListener
{
    private readonly TaskCompletionSource _joinEnded = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private ISiloStatusOracle Oracle => field ??= services.GetRequiredService<ISiloStatusOracle>();

    public void Participate(ISiloLifecycle lifecycle)
    {
        if (!table.IsBeside)
        {
            lifecycle.Subscribe(nameof(JoinFailureNotice), ServiceLifecycleStage.BecomeActive, WatchAsync);
        }
    }

    public void SiloStatusChangeNotification(SiloAddress updatedSilo, SiloStatus status)
    {
        if (updatedSilo.Equals(Oracle.SiloAddress) && status > SiloStatus.Joining)
        {
            _joinEnded.TrySetResult();
        }
    }

    private async Task WatchAsync(CancellationToken cancellationToken)
    {
        Oracle.SubscribeToSiloStatusEvents(this);
        try
        {
            await WaitForJoinAsync(cancellationToken).ConfigureAwait(false);
        }
        finally
        {
            Oracle.UnSubscribeFromSiloStatusEvents(this);
            watch.ChecksSiloPorts = false;
        }
    }

    private async Task WaitForJoinAsync(CancellationToken cancellationToken)
    {
        var startedAt = TimeProvider.System.GetTimestamp();
        while (Oracle.CurrentStatus <= SiloStatus.Joining && watch.HasDoubts)
        {
            // The watch needs one period to begin a check, and less than another to end it.
            await _joinEnded.Task.WaitAsync(2 * AddressWatch.Period, TimeProvider.System, cancellationToken)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (_joinEnded.Task.IsCompleted || cancellationToken.IsCancellationRequested || watch.Faults is not { Length: > 0 } faults)
            {
                return;
            }

            if (TimeProvider.System.GetElapsedTime(startedAt) >= membership.Value.MaxJoinAttemptTime)
            {
                throw new GossipClusteringException($"This silo could not reach the active silos within {membership.Value.MaxJoinAttemptTime}.{faults}");
            }
        }
    }
}
