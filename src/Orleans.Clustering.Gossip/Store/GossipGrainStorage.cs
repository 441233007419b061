using Gossip;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Serialization.Serializers;
using Orleans.Storage;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Stores grain state in the cluster's key-value store. Intended for small, rarely written state, such as stream subscriptions. An entry's version
/// serves as the etag.
/// </summary>
internal sealed class GossipGrainStorage(
    string name,
    SiloStore store,
    IOptionsMonitor<GossipGrainStorageOptions> options,
    IActivatorProvider activators,
    IServiceProvider services,
    ILogger<GossipGrainStorage> logger) : IGrainStorage
{
    /// <summary>Slows a <c>JournaledGrain</c> down. It repeats a refused write without a pause, and reads its whole state each time.</summary>
    private static readonly TimeSpan JournalPause = TimeSpan.FromSeconds(1);

    private readonly string _prefix = $"{SiloStore.KeyPrefix}state/{Uri.EscapeDataString(name)}/";
    private readonly StateFormat _format = new(name, options.Get(name).GrainStorageSerializer, services);
    private readonly StorageFailures _failures = new(name, TimeProvider.System, logger);

    public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        ArgumentNullException.ThrowIfNull(grainState);
        try
        {
            var entry = await store.Entries.GetAsync(KeyOf(stateName, grainId)).ConfigureAwait(false);
            grainState.State = (entry is null ? default : _format.Read<T>(grainId, entry.Value.ReadBytes())) ?? CreateDefaultState<T>();
            (grainState.ETag, grainState.RecordExists) = (entry is null ? null : SiloStore.EtagOf(entry.Version), entry is not null);
        }
        catch (Exception e)
        {
            _failures.Report("read", stateName, grainId, e);
            throw;
        }
    }

    public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        ArgumentNullException.ThrowIfNull(grainState);
        try
        {
            var mayCompact = _format.CanCompact<T>() && await store.IsLargeAsync().ConfigureAwait(false);
            var value = MessagePayload.FromBytes(_format.Write(grainId, grainState.State, mayCompact));
            var condition = new SetOptions { IfAbsent = IsNew(grainState), IfVersion = VersionOf(grainState) };
            var entry = await store.Entries.SetAsync(KeyOf(stateName, grainId), value, condition).ConfigureAwait(false)
                ?? throw EtagMismatchError(stateName, grainId, grainState);
            (grainState.ETag, grainState.RecordExists) = (SiloStore.EtagOf(entry.Version), true);
        }
        catch (Exception e) when (e is not InconsistentStateException)
        {
            _failures.Report("write", stateName, grainId, e);
            if (grainState.GetType().Namespace?.StartsWith("Orleans.EventSourcing", StringComparison.Ordinal) is true)
            {
                await Task.Delay(JournalPause, TimeProvider.System).ConfigureAwait(false);
            }

            throw;
        }
    }

    public async Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState)
    {
        ArgumentNullException.ThrowIfNull(grainState);
        var key = KeyOf(stateName, grainId);
        if (!(IsNew(grainState)
            ? await store.Entries.GetAsync(key).ConfigureAwait(false) is null
            : await store.Entries.DeleteAsync(key, VersionOf(grainState)).ConfigureAwait(false)))
        {
            throw EtagMismatchError(stateName, grainId, grainState);
        }

        (grainState.State, grainState.ETag, grainState.RecordExists) = (CreateDefaultState<T>(), null, false);
    }

    private static bool IsNew<T>(IGrainState<T> state) => string.IsNullOrEmpty(state.ETag);

    /// <summary>Gets the version that the grain last read. An etag from another storage provider maps to 0, which matches no entry.</summary>
    private static long? VersionOf<T>(IGrainState<T> state) => IsNew(state) ? null : SiloStore.VersionOf(state.ETag) ?? 0;

    private static InconsistentStateException EtagMismatchError<T>(string stateName, GrainId grainId, IGrainState<T> state) =>
        new($"State '{stateName}' of grain {grainId} was changed by another activation after this activation read it. "
            + "Orleans deactivates this activation, and the next call reads the new state.", storedEtag: null, state.ETag);

    internal string KeyOf(string stateName, GrainId grainId) => $"{_prefix}{Uri.EscapeDataString(stateName)}/{grainId}";

    private T CreateDefaultState<T>() => activators.GetActivator<T>().Create();
}
