using System.Collections.Concurrent;
using Gossip;
using Gossip.Silos;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Moves on the grains that are activated here despite a cordon or a missing tag. Orleans skips placement if a caller remembers an earlier address, and a
/// silo without <c>AddGossipPlacement</c> knows neither rule. Refusing such an activation could fail its call, because Orleans forwards a call only twice.
/// </summary>
internal sealed partial class StrayGrains(
    GossipNode node, LocalGrains grains, GrainMover mover, IClusterMembershipService membership, ILogger<StrayGrains> logger) : SiloTask
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly ConcurrentQueue<IGrainContext> _strays = new();

    private bool IsCordoned => SiloMetadata.IsCordoned(node.View.Local);

    public override void Participate(ISiloLifecycle lifecycle)
    {
        grains.Activated += (_, grain) => Consider(grain);
        base.Participate(lifecycle);
    }

    protected override async Task RunAsync()
    {
        var options = new ParallelOptions { MaxDegreeOfParallelism = MoveGate.Places, CancellationToken = Stopping };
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

    private bool IsStray(IGrainContext grain) => (IsCordoned || mover.IsMisplaced(grain)) && grains.Contains(grain);

    private void Consider(IGrainContext grain)
    {
        if (IsStray(grain))
        {
            _strays.Enqueue(grain);
        }
    }

    private List<IGrainContext> TakeStrays()
    {
        List<IGrainContext> strays = [];
        while (_strays.TryDequeue(out var grain))
        {
            strays.Add(grain);
        }

        return strays;
    }

    /// <summary>Two cordoned silos that do not hear each other would pass their strays back and forth without end.</summary>
    private bool HearsAllSilos()
    {
        var heard = node.View.InState(MemberState.Alive).Select(SiloAddressMetadata.SiloOf).ToHashSet();
        return membership.CurrentSnapshot.Members.Values.All(silo => silo.Status != SiloStatus.Active || heard.Contains(silo.SiloAddress));
    }

    private async ValueTask TryMoveAsync(IGrainContext grain, CancellationToken cancellationToken)
    {
        if (!IsStray(grain))
        {
            return;
        }

        try
        {
            var outcome = await mover.TryMoveAsync(grain, cancellationToken).ConfigureAwait(false);
            var awaitsTag = outcome is MoveOutcome.Stayed { Reason: StayReason.MissingTag or StayReason.NoOtherSilo } && mover.IsMisplaced(grain);
            if (awaitsTag || outcome is MoveOutcome.Stayed { Reason: StayReason.Busy })
            {
                Consider(grain);
            }
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            LogFailed(grain.GrainId, e);
        }
    }

    [LoggerMessage(91, LogLevel.Warning, "The grain {Grain} stays on this silo despite a cordon or a missing tag, because its move has failed.")]
    private partial void LogFailed(GrainId grain, Exception error);
}
