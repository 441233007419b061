namespace Gossip.Coordination;

/// <summary>The parts of the lock store that have a limit of their own. The numeric values are part of the wire format.</summary>
internal enum ShareKind
{
    Application = 0,
    Reminders = 1,
    Leases = 2,
    GrainState = 3,
    Cache = 4,
    Locks = 5,
    Events = 6,
}

/// <summary>Assigns entries to shares, and describes the shares to users.</summary>
internal static class ShareKinds
{
    public const string CachePrefix = "cache/";

    /// <summary>Gets the share of an entry. The voters must agree on it, so the prefixes can never change.</summary>
    /// <remarks>The cache gives each entry a time to live and a header. Any other entry with its prefix is the application's.</remarks>
    public static ShareKind Of(StoredEntry entry) => entry.Key switch
    {
        _ when entry.IsQueued => ShareKind.Events,
        var key when key.StartsWith("orleans/reminders/", StringComparison.Ordinal) => ShareKind.Reminders,
        var key when key.StartsWith("orleans/leases/", StringComparison.Ordinal) => ShareKind.Leases,
        var key when key.StartsWith("orleans/state/", StringComparison.Ordinal) => ShareKind.GrainState,
        _ when ExpiresInCachePrefix(entry) && HasCacheFormat(entry) => ShareKind.Cache,
        _ => ShareKind.Application,
    };

    public static bool ExpiresInCachePrefix(StoredEntry entry) => entry.Expires > TimeSpan.Zero && entry.Key.StartsWith(CachePrefix, StringComparison.Ordinal);

    /// <summary>Gets the name in errors, the status and metrics.</summary>
    public static string Name(this ShareKind share) => share switch
    {
        ShareKind.Reminders => "reminders",
        ShareKind.Leases => "leases",
        ShareKind.GrainState => "grain-state",
        ShareKind.Cache => "cache",
        ShareKind.Locks => "locks",
        ShareKind.Events => "events",
        _ => "application",
    };

    /// <summary>Gets the advice for a share that is full.</summary>
    public static string Remedy(this ShareKind share) => share switch
    {
        ShareKind.Reminders => "Unregister reminders, or keep them in a database.",
        ShareKind.Leases => "Acquire fewer leases, or shorten their names.",
        ShareKind.GrainState => "Clear the state of grains, end stream subscriptions, or keep the state in a database.",
        ShareKind.Cache => "A full cache evicts its oldest entries. Shorten their expiration, or use a larger cache, such as Redis.",
        ShareKind.Locks => "Hold fewer locks, or let fewer requests wait at the same time.",
        ShareKind.Events => "The consumers of streams are behind or failing. Find them with `gossip streams`, or raise GossipStreamOptions.MaxBacklogSize.",
        _ => "Delete entries, or let them expire with SetOptions.TimeToLive.",
    };

    private static bool HasCacheFormat(StoredEntry entry) =>
        entry is { Kind: PayloadKind.Bytes, BoundTo: 0, Value.Length: >= CacheHeader.Size } && CacheHeader.Read(entry.Value.Span).IsPlausible;
}
