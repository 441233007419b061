namespace Gossip;

/// <summary>A change that <see cref="GossipStore.WatchAsync"/> returned.</summary>
/// <param name="Key">
/// The key of the entry. Empty if the change only reports a gap (<paramref name="HasGap"/>). That happens when a watch is resumed too late to replay the
/// changes that it missed, and no entry matches its prefix.
/// </param>
/// <param name="Entry">The entry after the change, or null when it was removed.</param>
/// <param name="Position">
/// The position of the watch after this change. Pass it to <see cref="GossipStore.WatchAsync"/> to resume from there, for example after a restart. The position
/// advances only with the last change of a transaction, so a watch that is resumed mid-transaction receives the whole transaction again.
/// </param>
/// <param name="HasGap">
/// Whether changes before this one were missed, because the watch was too slow or was resumed too late. The watch then returns all current entries again,
/// beginning with this change. So clear your copy first.
/// </param>
public sealed record StoreChange(string Key, StoreEntry? Entry, long Position, bool HasGap);
