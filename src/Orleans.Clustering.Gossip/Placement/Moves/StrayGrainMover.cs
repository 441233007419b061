using System.Collections.Concurrent;
using Gossip;
using Gossip.Runtime;
using Gossip.Silos;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Moves on the grains that are activated here despite a cordon, or that have migrated here despite a missing tag. Orleans skips placement if a caller
/// remembers an earlier address. A cordon must fail no call, so it turns no grain away: Orleans forwards a call only twice.
/// </summary>
internal sealed partial class StrayGrainMover(
    GossipNode node,
    LocalGrains grains,
    GrainMover mover,
    MigrationTargetSelector destinations,
    SiloManifests manifests,
    IClusterMembershipService membership,
    SafeLogger<StrayGrains> logger) : SiloBackgroundTask(node, logger)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly ConcurrentQueue<LocalGrain> _strays = new();
    private volatile bool _hasEnded;

    private bool IsCordoned => SiloMetadata.IsCordoned(Node.View.Local);

    private IEnumerable<SiloAddress> ActiveSilos =>
        membership.CurrentSnapshot.Members.Values.Where(static silo => silo.Status == SiloStatus.Active).Select(static silo => silo.SiloAddress);

    public override void Participate(ISiloLifecycle lifecycle)
    {
        grains.Activated += (_, grain) => Consider(grain);
        base.Participate(lifecycle);
    }

    /// <summary>Moves no further grain. The cordon of a <see cref="DrainOnStop"/> must not touch the grains that do not ask for a migration.</summary>
    public void End() => _hasEnded = true;

    protected override async Task RunAsync()
    {
        var options = new ParallelOptions { MaxDegreeOfParallelism = MoveLimiter.Places, CancellationToken = Stopping };
        while (true)
        {
            await Task.Delay(Interval, TimeProvider.System, Stopping).ConfigureAwait(false);
            var strays = TakeStrays();
            if (strays.Count > 0 && HearsAllSilos())
            {
                await Parallel.ForEachAsync(strays, options, TryMoveAsync).ConfigureAwait(false);
            }
            else
            {
                strays.ForEach(Consider);
            }
        }
    }

    private bool IsStray(LocalGrain grain) => (IsCordoned || destinations.IsMisplaced(grain)) && grain.IsActive;

    private void Consider(LocalGrain grain)
    {
        if (IsStray(grain))
        {
            _strays.Enqueue(grain);
        }
    }

    private List<LocalGrain> TakeStrays()
    {
        List<LocalGrain> strays = [];
        while (_strays.TryDequeue(out var grain))
        {
            strays.Add(grain);
        }

        return strays;
    }

    /// <summary>Two cordoned silos that do not hear each other would pass their strays back and forth without end.</summary>
    private bool HearsAllSilos()
    {
        var heard = Node.View.InState(MemberState.Alive).Select(SiloAddressMetadata.SiloOf).ToHashSet();
        return ActiveSilos.All(heard.Contains);
    }

    /// <summary>
    /// A cordon alone deactivates no grain. And a silo that takes no <see cref="AddressCacheInvalidator"/> would activate the grain here again after each
    /// deactivation.
    /// </summary>
    private bool MayDeactivate(LocalGrain grain)
    {
        var isEmptied = SiloMetadata.CordonOf(Node.View.Local) is SiloMetadata.Draining or SiloMetadata.Drained;
        return (isEmptied || destinations.IsMisplaced(grain)) && ActiveSilos.All(manifests.PublishesShapes);
    }

    private async ValueTask TryMoveAsync(LocalGrain grain, CancellationToken cancellationToken)
    {
        if (_hasEnded || !IsStray(grain))
        {
            return;
        }

        try
        {
            var outcome = await mover.TryMoveAsync(grain, MayDeactivate(grain), cancellationToken).ConfigureAwait(false);
            var awaitsTag = outcome is MoveOutcome.Stayed { Reason: StayReason.MissingTag or StayReason.NoOtherSilo } && destinations.IsMisplaced(grain);
            if (awaitsTag || outcome is MoveOutcome.Stayed { Reason: StayReason.Busy })
            {
                Consider(grain);
            }
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            LogFailed(grain.Id, e);
        }
    }

    [LoggerMessage(91, LogLevel.Warning, "The grain {Grain} stays on this silo despite a cordon or a missing tag, because it could not be moved.")]
    private partial void LogFailed(GrainId grain, Exception error);
}
