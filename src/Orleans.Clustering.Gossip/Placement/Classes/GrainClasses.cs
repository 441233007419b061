using System.Collections.Concurrent;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// The rule of a drain: a grain migrates only if its class implements <see cref="IGrainMigrationParticipant"/>, or if
/// <see cref="GossipPlacementOptions.ShouldMigrate"/> says so. No inspection could know what else a move would harm. Thread-safe.
/// </summary>
internal sealed class GrainClasses(IOptions<GossipPlacementOptions> options)
{
    private static readonly MoveOutcome.Deactivated Refused = new(DeactivationCause.Option, "ShouldMigrate returned false");
    private static readonly MoveOutcome.Deactivated NotRequested = new(DeactivationCause.NotRequested, "its class does not opt in to migration");

    private readonly ConcurrentDictionary<Type, GrainClass> _known = new();

    public GrainClass Of(LocalGrain grain) => _known.GetOrAdd(grain.Instance.GetType(), static (type, self) => self.Decide(type), this);

    private GrainClass Decide(Type type)
    {
        var cause = FindWhyDeactivated(type);
        return new GrainClass(cause, ImmovableClasses.FindReason(type, asks: cause is null), GrainClassInspector.HasActivationCode(type));
    }

    private MoveOutcome.Deactivated? FindWhyDeactivated(Type type)
    {
        try
        {
            return options.Value.ShouldMigrate?.Invoke(type) switch
            {
                true => null,
                false => Refused,
                null => GrainClassInspector.AsksForMigration(type) ? null : NotRequested,
            };
        }
        catch (Exception e)
        {
            return new(DeactivationCause.MigrationFailed, $"ShouldMigrate threw an exception: {e.Message}");
        }
    }
}
