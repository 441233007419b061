using System.Collections.Concurrent;
using Orleans.Placement;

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

[Immovable]
public sealed class FixedSavingTally(LifeLog log) : SavingTally(log);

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

public sealed class TwoStoragesTally([PersistentState("sum")] IPersistentState<Note> old, [PersistentState("sum", "second")] IPersistentState<Note> current)
    : AskingTally
{
    public List<object> States => [old, current];
}

/// <summary>Its facet has the name that Orleans gives the state of its base class.</summary>
public sealed class NamesakeTally([PersistentState("state")] IPersistentState<Note> note) : AskingTally
{
    public IPersistentState<Note> Note => note;
}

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

public class NotesTally([PersistentState("notes")] IPersistentState<Dictionary<string, List<Note>>> notes) : AskingTally, INotesGrain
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
