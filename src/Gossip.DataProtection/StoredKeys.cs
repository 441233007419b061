using System.Collections.Immutable;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;

namespace Gossip.DataProtection;

/// <summary>Keeps each key and each revocation of one key ring as an entry of the store.</summary>
internal sealed class StoredKeys(IGossipStore store, string? application, ILogger logger)
{
    // Released versions take everything under SharedPrefix for their own, so marks and named rings are outside of it.
    private const string SharedPrefix = "data-protection/";
    private const string MarkPrefix = "data-protection-mark/";
    private const int RandomNameLength = 32;
    private const int EntriesPerCommit = 64;

    public string Prefix { get; } = application is null ? SharedPrefix : $"data-protection@{Uri.EscapeDataString(application)}/";

    /// <summary>ASP.NET Core gives the element of a key this name.</summary>
    public static string NameOf(Guid key) => $"key-{key:D}";

    /// <summary>Reads the ring, and adds the entries that the store has lost or has yet to import.</summary>
    public async Task<KeyRingSnapshot> SynchronizeAsync(KeyRingSnapshot held, PreviousKeyRepository? former)
    {
        // The mark is read second, so that it reveals a loss between the two reads.
        var entries = await ListAsync(Prefix).ConfigureAwait(false);
        var mark = held.Mark;
        if (mark is null || await store.GetAsync(mark).ConfigureAwait(false) is null)
        {
            mark = await MarkAsync().ConfigureAwait(false);
            entries = await CopyAsync(held.Entries, await ListAsync(Prefix).ConfigureAwait(false), "this instance's memory").ConfigureAwait(false);
        }

        if (entries.IsEmpty && held.Mark is null && application is not null)
        {
            // The application may have run without a name, and some of its instances may still do so.
            entries = await CopyAsync(await ListAsync(SharedPrefix).ConfigureAwait(false), entries, SharedPrefix).ConfigureAwait(false);
        }

        return new(mark, former is null ? entries : await CopyAsync(former.Entries, entries, former.Name).ConfigureAwait(false));
    }

    /// <summary>Never overwrites: two revocations can have the same name.</summary>
    public async Task AddAsync(string name, string text)
    {
        var key = Prefix + name;
        while (await store.SetAsync(key, text, new SetOptions { IfAbsent = true }).ConfigureAwait(false) is null)
        {
            key = $"{Prefix}{name}-{RandomNumberGenerator.GetHexString(RandomNameLength)}";
        }
    }

    public Task<bool> DeleteAsync(string name) => store.DeleteAsync(Prefix + name);

    public IAsyncEnumerable<StoreChange> WatchAsync(CancellationToken cancellationToken) => store.WatchAsync(Prefix, cancellationToken);

    private async Task<ImmutableDictionary<string, string>> ListAsync(string prefix) => (await store.ListAsync(prefix).ConfigureAwait(false))
        .ToImmutableDictionary(entry => entry.Key[prefix.Length..], static entry => entry.ReadText(), StringComparer.Ordinal);

    /// <summary>The name is random and the value is not, so that the mark never conflicts with that of a backup.</summary>
    private async Task<string> MarkAsync()
    {
        if (await store.ListAsync(MarkPrefix).ConfigureAwait(false) is [var first, ..])
        {
            return first.Key;
        }

        var mark = MarkPrefix + RandomNumberGenerator.GetHexString(RandomNameLength);
        await store.SetAsync(mark, "mark").ConfigureAwait(false);
        return mark;
    }

    private async Task<ImmutableDictionary<string, string>> CopyAsync(
        ImmutableDictionary<string, string> wanted, ImmutableDictionary<string, string> stored, string source)
    {
        // Revocations sort first, so that no instance reads a revoked key without its revocation.
        var missing = wanted.Where(entry => !stored.ContainsKey(entry.Key) && !stored.ContainsValue(entry.Value))
            .OrderByDescending(static entry => entry.Key, StringComparer.Ordinal).ToList();
        foreach (var chunk in missing.Chunk(EntriesPerCommit))
        {
            await store.CommitAsync(changes => Array.ForEach(chunk, entry => changes.Set(Prefix + entry.Key, entry.Value))).ConfigureAwait(false);
            KeyLog.Copied(logger, chunk.Length, source, Prefix);
        }

        return stored.SetItems(missing);
    }
}
