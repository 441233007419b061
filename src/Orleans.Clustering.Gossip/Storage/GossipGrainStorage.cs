using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using Gossip;
using Gossip.Runtime;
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
    SafeLogger<GossipGrainStorage> logger) : IGrainStorage
{
    /// <summary>Slows a <c>JournaledGrain</c> down. It repeats a refused write without a pause, and reads its whole state each time.</summary>
    private static readonly TimeSpan JournalPause = TimeSpan.FromSeconds(1);

    private readonly string _prefix = $"{SiloStore.KeyPrefix}state/{Uri.EscapeDataString(name)}/";
    private readonly StateFormat _format = new(name, options.Get(name).GrainStorageSerializer, services);
    private readonly StorageFailures _failures = new(name, TimeProvider.System, logger);

    public Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ReadStateAsync(stateName, grainId, grainState, CancellationToken.None);

    public async Task ReadStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(grainState);
        try
        {
            var entry = await store.Entries.GetAsync(KeyOf(stateName, grainId), cancellationToken).ConfigureAwait(false);
            grainState.State = (entry is null ? default : _format.Read<T>(grainId, entry.Value.ReadBytes())) ?? CreateDefaultState<T>();
            grainState.ETag = entry is null ? null : SiloStore.EtagOf(entry.Version);
            grainState.RecordExists = entry is not null;
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            _failures.Report("read", stateName, grainId, e, IsJournal(grainState));
            throw;
        }
    }

    public Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        WriteStateAsync(stateName, grainId, grainState, CancellationToken.None);

    public async Task WriteStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(grainState);
        try
        {
            var value = MessagePayload.FromBytes(_format.Write(grainId, grainState.State));
            var condition = new SetOptions { IfAbsent = IsNew(grainState), IfVersion = VersionOf(grainState) };
            var entry = await store.Entries.SetAsync(KeyOf(stateName, grainId), value, condition, cancellationToken).ConfigureAwait(false)
                ?? throw EtagMismatchError(stateName, grainId, grainState);
            grainState.ETag = SiloStore.EtagOf(entry.Version);
            grainState.RecordExists = true;
        }
        catch (Exception e) when (e is not InconsistentStateException && !cancellationToken.IsCancellationRequested)
        {
            _failures.Report("write", stateName, grainId, e, IsJournal(grainState));
            if (IsJournal(grainState))
            {
                await Task.Delay(JournalPause, TimeProvider.System, cancellationToken).ConfigureAwait(false);
            }

            throw;
        }
    }

    public Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState) =>
        ClearStateAsync(stateName, grainId, grainState, CancellationToken.None);

    public async Task ClearStateAsync<T>(string stateName, GrainId grainId, IGrainState<T> grainState, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(grainState);
        var key = KeyOf(stateName, grainId);
        if (!(IsNew(grainState)
            ? await store.Entries.GetAsync(key, cancellationToken).ConfigureAwait(false) is null
            : await store.Entries.DeleteAsync(key, VersionOf(grainState), cancellationToken).ConfigureAwait(false)))
        {
            throw EtagMismatchError(stateName, grainId, grainState);
        }

        grainState.State = CreateDefaultState<T>();
        grainState.ETag = null;
        grainState.RecordExists = false;
    }

    /// <summary>Reads the bytes of a state for another than its grain. They are empty if there is none.</summary>
    internal async Task<ReadOnlyMemory<byte>> FindAsync(string stateName, GrainId grainId, long neededVersion, CancellationToken cancellationToken)
    {
        var entry = await store.Entries.GetAtLeastAsync(KeyOf(stateName, grainId), neededVersion, cancellationToken).ConfigureAwait(false);
        return entry?.Value.ReadBytes() ?? default;
    }

    /// <summary>Decodes the result of <see cref="FindAsync"/>.</summary>
    internal T? Decode<T>(GrainId grainId, ReadOnlyMemory<byte> bytes)
        where T : class => _format.Read<T>(grainId, bytes);

    /// <summary>Lists the states of the grains whose ids begin with that of <paramref name="start"/>, except those with a hashed key.</summary>
    internal async IAsyncEnumerable<T> ListAsync<T>(string stateName, GrainId start, [EnumeratorCancellation] CancellationToken cancellationToken)
        where T : class
    {
        var prefix = $"{_prefix}{Uri.EscapeDataString(stateName)}/";
        await foreach (var entry in store.Entries.EnumerateAsync($"{prefix}{start}", cancellationToken).ConfigureAwait(false))
        {
            if (_format.Read<T>(GrainId.Parse(entry.Key[prefix.Length..], provider: null), entry.Value.ReadBytes()) is { } state)
            {
                yield return state;
            }
        }
    }

    private static bool IsJournal<T>(IGrainState<T> state) => state.GetType().Namespace?.StartsWith("Orleans.EventSourcing", StringComparison.Ordinal) is true;

    private static bool IsNew<T>(IGrainState<T> state) => string.IsNullOrEmpty(state.ETag);

    /// <summary>Gets the version that the grain last read. An etag from another storage provider maps to 0, which matches no entry.</summary>
    private static long? VersionOf<T>(IGrainState<T> state) => IsNew(state) ? null : SiloStore.VersionOf(state.ETag) ?? 0;

    private static InconsistentStateException EtagMismatchError<T>(string stateName, GrainId grainId, IGrainState<T> state) =>
        new($"State '{stateName}' of grain {grainId} was changed by another activation after this activation read it. "
            + "Orleans deactivates this activation, and the next call reads the new state.", storedEtag: null, state.ETag);

    /// <summary>A key that would be too long for the store is replaced by its hash. No escaped name of a state begins with '#'.</summary>
    internal string KeyOf(string stateName, GrainId grainId)
    {
        var key = $"{_prefix}{Uri.EscapeDataString(stateName)}/{grainId}";
        if (Encoding.UTF8.GetByteCount(key) <= GossipStore.MaxKeySize)
        {
            return key;
        }

        return $"{_prefix}#{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(key[_prefix.Length..])))}";
    }

    private T CreateDefaultState<T>() => activators.GetActivator<T>().Create();
}
