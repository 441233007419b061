using System.Collections.Concurrent;
using Orleans.CodeGeneration;
using Orleans.Concurrency;
using Orleans.Placement;
using Orleans.Storage;
using Orleans.Transactions.Abstractions;

namespace Orleans.Clustering.Gossip.Tests;

public interface ITallyGrain : IGrainWithStringKey
{
    /// <summary>Adds one to the state without writing it, so the count survives only a migration.</summary>
    Task<(SiloAddress Silo, int Count)> AddAsync();

    Task WaitForReleaseAsync();

    [AlwaysInterleave]
    Task<bool> IsWaitingAsync();

    [AlwaysInterleave]
    Task ReleaseAsync();

    Task DeactivateAsync();

    IAsyncEnumerable<int> ListAsync();
}

[GenerateSerializer]
public sealed class TallyState
{
    [Id(0)]
    public int Count { get; set; }
}

public abstract class Tally : Grain<TallyState>, ITallyGrain
{
    private TaskCompletionSource? _release;

    public Task<(SiloAddress Silo, int Count)> AddAsync() => Task.FromResult((GrainContext.Address.SiloAddress!, ++State.Count));

    public Task WaitForReleaseAsync() => (_release = new()).Task;

    public Task<bool> IsWaitingAsync() => Task.FromResult(_release is not null);

    public Task ReleaseAsync() => Task.FromResult(_release!.TrySetResult());

    public IAsyncEnumerable<int> ListAsync() => AsyncEnumerable.Range(0, 1000);

    public Task DeactivateAsync()
    {
        DeactivateOnIdle();
        return Task.CompletedTask;
    }
}

public abstract class AskingTally : Tally, IGrainMigrationParticipant
{
    public void OnDehydrate(IDehydrationContext dehydrationContext)
    {
    }

    public void OnRehydrate(IRehydrationContext rehydrationContext)
    {
    }
}

/// <summary>Has nothing but its stored state, and does not ask for a migration.</summary>
[RandomPlacement]
public sealed class SilentTally : Tally;

[RandomPlacement]
public sealed class PlainTally : AskingTally;

public sealed class DefaultTally : AskingTally;

[PreferLocalPlacement]
public sealed class LocalTally : AskingTally;

[StatelessWorker]
public sealed class WorkerTally : Tally;

[Immovable]
public sealed class FixedTally : Tally;

public sealed class TransactionTally([TransactionalState("account")] ITransactionalState<TallyState> account) : Tally
{
    public ITransactionalState<TallyState> Account => account;
}

#pragma warning disable ORLEANS0004 // the missing [Id] is the subject
[GenerateSerializer]
public sealed class PartlyNumbered
{
    [Id(0)]
    public int Number { get; set; }

    public string? Note { get; set; }
}
#pragma warning restore ORLEANS0004

public sealed class LossyTally([PersistentState("notes")] IPersistentState<List<PartlyNumbered>> notes) : AskingTally
{
    public override Task OnActivateAsync(CancellationToken cancellationToken)
    {
        notes.State = [new PartlyNumbered { Note = "only in JSON" }];
        return Task.CompletedTask;
    }
}

public sealed class JsonOnly
{
    public string? Note { get; set; }
}

public sealed class JsonTally([PersistentState("note")] IPersistentState<JsonOnly> note) : AskingTally
{
    public IPersistentState<JsonOnly> Note => note;
}

/// <summary>Calls the grain whose key precedes the slash in its own, while it activates.</summary>
public sealed class ChildTally : Tally
{
    private ITallyGrain Parent => GrainFactory.GetGrain<ITallyGrain>(this.GetPrimaryKeyString().Split('/')[0], typeof(PlainTally).FullName);

    public override Task OnActivateAsync(CancellationToken cancellationToken) => Parent.IsWaitingAsync();
}

[Version(2)]
public interface IVersionedGrain : IGrainWithStringKey;

public sealed class VersionedTally : AskingTally, IVersionedGrain;

[RequireTag("gpu")]
public sealed class GpuTally : AskingTally;

[RequireTag("render")]
[Orleans.Placement.ResourceOptimizedPlacement]
public sealed class RenderTally : AskingTally;

[RequireTag("render")]
[Orleans.Placement.RandomPlacement]
public sealed class RandomRenderTally : AskingTally;

[RequireTagFrom<RegionTally>]
public sealed class RegionTally : AskingTally, IGrainTagRule
{
    public static string? TagOf(GrainId grain, IReadOnlyDictionary<string, object> requestContext) => $"region-{grain.Key.ToString().Split('/')[0]}";
}

[RequireTagFrom<TenantRule>]
public sealed class TenantTally : AskingTally;

public sealed class TenantRule : IGrainTagRule
{
    public static string? TagOf(GrainId grain, IReadOnlyDictionary<string, object> requestContext) =>
        (string)requestContext.GetValueOrDefault("tenant", "default");
}

/// <summary>A storage without data, which counts its reads.</summary>
internal sealed class ReadCounter : IGrainStorage
{
    private readonly ConcurrentQueue<GrainId> _reads = new();

    public int Reads => _reads.Count;

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        _reads.Enqueue(grainId);
        return Task.CompletedTask;
    }

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => throw new NotSupportedException();

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) => throw new NotSupportedException();
}
