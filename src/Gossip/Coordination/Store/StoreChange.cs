namespace Gossip;

/// <summary>A change that <see cref="GossipStore.WatchAsync"/> returned.</summary>
/// <param name="Key">The key of the entry. Empty when the change only reports a gap: a watch continued too late, and no entry has its prefix.</param>
/// <param name="Entry">The entry after the change, or null when it was removed.</param>
/// <param name="Position">
/// The position of the watch after this change. Pass it to <see cref="GossipStore.WatchAsync"/> to continue there, for example after a restart. The
/// position advances only with the last change of a transaction. So a watch that continues from the middle of a transaction gets all its changes again.
/// </param>
/// <param name="HasGap">
/// Whether changes before this one are missing, because the watch was too slow or continued too late. Of each changed entry, only the current state
/// follows.
/// </param>
public sealed record StoreChange(string Key, StoreEntry? Entry, long Position, bool HasGap);
