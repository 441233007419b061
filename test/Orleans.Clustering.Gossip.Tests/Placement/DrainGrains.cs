using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Placement;
using Orleans.Runtime.Placement;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>What the grains of a cluster have done while they were activated and deactivated.</summary>
public sealed class LifeLog
{
    /// <summary>The tenant in the <see cref="RequestContext"/> of each activation.</summary>
    public ConcurrentQueue<object?> Tenants { get; } = new();

    /// <summary>The reason of each save that has begun.</summary>
    public ConcurrentQueue<DeactivationReasonCode> Saves { get; } = new();

    /// <summary>Saves end when this task does.</summary>
    public Task SavesEnd { get; set; } = Task.CompletedTask;

    public Task SaveAsync(DeactivationReason reason)
    {
        Saves.Enqueue(reason.ReasonCode);
        return SavesEnd;
    }

    public void SaveAtEnd(IGrainBase grain) =>
        grain.GrainContext.ObservableLifecycle.Subscribe("save", GrainLifecycleStage.Activate, static _ => Task.CompletedTask, _ => SavesEnd);
}

public sealed class LoadingTally(LifeLog log) : Tally
{
    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        log.Tenants.Enqueue(RequestContext.Get("tenant"));
        return Task.CompletedTask;
    }
}

public class SavingTally(LifeLog log) : Tally
{
    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken) => log.SaveAsync(reason);
}

public sealed class SubclassTally(LifeLog log) : SavingTally(log);

[Immovable]
public sealed class FixedSavingTally(LifeLog log) : SavingTally(log);

[StatelessWorker(1)]
public sealed class SavingWorkerTally(LifeLog log) : SavingTally(log);

[RequireTag("gpu")]
public sealed class GpuSavingTally(LifeLog log) : SavingTally(log);

public class AskingSavingTally(LifeLog log) : SavingTally(log), IGrainMigrationParticipant
{
    public void OnDehydrate(IDehydrationContext dehydrationContext)
    {
    }

    public void OnRehydrate(IRehydrationContext rehydrationContext)
    {
    }
}

public sealed class DisposableTally : Tally, IAsyncDisposable
{
    public ValueTask DisposeAsync() => default;
}

public sealed class RereadingTally : Tally
{
    protected override async Task ReadStateAsync()
    {
        await base.ReadStateAsync();
        State.Count = 0;
    }
}

public sealed class ParticipatingTally : Tally, ILifecycleParticipant<IGrainLifecycle>
{
    public void Participate(IGrainLifecycle lifecycle)
    {
    }
}

public sealed class SubscribingTally : Tally
{
    public SubscribingTally() => GrainContext.ObservableLifecycle.Subscribe("load", GrainLifecycleStage.SetupState, static _ => Task.CompletedTask);
}

public sealed class HelpedTally : Tally
{
    public HelpedTally(LifeLog log) => log.SaveAtEnd(this);
}

public sealed class ComponentTally : Tally
{
    public ComponentTally() => Component = new Component(GrainContext);

    public Component Component { get; }
}

public sealed record Component(IGrainContext Context);

public sealed class UnitOfWork;

public sealed class ScopedTally(UnitOfWork work) : Tally
{
    public UnitOfWork Work => work;
}

public sealed class InjectedTally(
    ILogger<InjectedTally> logger,
    ILoggerFactory loggers,
    IGrainFactory factory,
    IGrainContext context,
    IServiceScopeFactory scopes,
    IEnumerable<LifeLog> logs,
    [FromKeyedServices("main")] LifeLog log) : Tally
{
    public List<object> Services { get; } = [logger, loggers.CreateLogger("own"), factory, context.GrainId, scopes, logs, log.Saves, new Note()];
}

[GenerateSerializer]
public sealed class AnySilo : PlacementStrategy;

public sealed class AnySiloAttribute() : PlacementAttribute(new AnySilo());

public sealed class AnySiloDirector : IPlacementDirector
{
    public Task<SiloAddress> OnAddActivation(PlacementStrategy strategy, PlacementTarget target, IPlacementContext context)
    {
        var silos = context.GetCompatibleSilos(target);
        return Task.FromResult(IPlacementDirector.GetPlacementHint(target.RequestContextData, silos) ?? silos[0]);
    }
}

[AnySilo]
public sealed class DirectedTally : Tally;

public sealed class NoFilter() : PlacementFilterStrategy(0);

public sealed class NoFilterAttribute() : PlacementFilterAttribute(new NoFilter());

public sealed class NoFilterDirector : IPlacementFilterDirector
{
    public IEnumerable<SiloAddress> Filter(PlacementFilterStrategy filterStrategy, PlacementTarget target, IEnumerable<SiloAddress> silos) => silos;
}

[NoFilter]
public sealed class FilteredTally : Tally;

[GenerateSerializer]
public class Note
{
    [Id(0)]
    public string? Text { get; set; }
}

/// <summary>A storage with JSON can keep the private member, and Orleans' serializer leaves it out.</summary>
[GenerateSerializer]
public sealed class SecretNote : Note
{
    [NonSerialized]
    private string? _secret;

    public SecretNote Hide(string secret)
    {
        _secret = secret;
        return this;
    }

    public override string ToString() => $"{Text} {_secret}";
}

public interface INotesGrain : IGrainWithStringKey
{
    Task KeepAsync(string text, string? secret = null);
}

public class NotesTally([PersistentState("notes")] IPersistentState<Dictionary<string, List<Note>>> notes) : Tally, INotesGrain
{
    public Task KeepAsync(string text, string? secret = null)
    {
        notes.State["all"] = [secret is null ? new Note { Text = text } : new SecretNote { Text = text }.Hide(secret)];
        return Task.CompletedTask;
    }
}

/// <summary>Gives its state a private value only after the drain has looked at it.</summary>
public sealed class LateSecretTally([PersistentState("notes")] IPersistentState<Dictionary<string, List<Note>>> notes) : NotesTally(notes)
{
    public override Task OnDeactivateAsync(DeactivationReason reason, CancellationToken cancellationToken) => KeepAsync("late", "secret");
}

public sealed class ClassicJsonGrain : Grain<JsonOnly>, INotesGrain
{
    public Task KeepAsync(string text, string? secret = null) => Task.FromResult(State.Note = text);
}
