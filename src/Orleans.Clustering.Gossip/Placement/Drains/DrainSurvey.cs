using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>Decides whether a stopping silo drains. It looks at a few grains of each class, because the stop waits for the answer.</summary>
internal sealed partial class DrainSurvey(
    LocalGrains grains,
    GrainClasses classes,
    MovePlanner planner,
    Destinations destinations,
    IOptions<GossipPlacementOptions> options,
    ILogger<DrainSurvey> logger)
{
    private const int GrainsOfEachClass = 16;

    public async Task<bool> IsWorthwhileAsync(CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(options.Value.ConfirmationTimeout);
        var byClass = grains.All.GroupBy(static grain => grain.Instance.GetType());
        var sample = byClass.SelectMany(static some => some.Take(GrainsOfEachClass)).ToList();
        if (!await CanAnyMigrateAsync(sample, limit.Token).ConfigureAwait(false))
        {
            LogNothingToMigrate();
            return false;
        }

        // During a drain, a call would activate such a grain here again. It would then have only the rest of the time to save.
        foreach (var grain in sample.Where(grain => classes.Of(grain).MustSave))
        {
            if (await destinations.FindWhyNoneAsync(grain).WaitAsync(limit.Token).ConfigureAwait(false) is { } stayed)
            {
                LogNoOtherSilo(grain.Id, stayed.Explanation);
                return false;
            }
        }

        return true;
    }

    private async Task<bool> CanAnyMigrateAsync(List<LocalGrain> sample, CancellationToken cancellationToken)
    {
        foreach (var grain in sample.Where(classes.CarriesAnything))
        {
            if (await planner.PlanAsync(grain, cancellationToken).ConfigureAwait(false) is MovePlan.Migrate)
            {
                return true;
            }
        }

        return false;
    }

    [LoggerMessage(93, LogLevel.Information, "This silo stops without a drain, because it has found no grain that can take its state to another silo.")]
    private partial void LogNothingToMigrate();

    [LoggerMessage(94, LogLevel.Information, "This silo stops without a drain, because the grain {Grain} needs the time to save, and cannot leave: {Reason}.")]
    private partial void LogNoOtherSilo(GrainId grain, string reason);
}
