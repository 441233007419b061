namespace Gossip.Coordination;

/// <summary>A part of a list of entries. All pages of a list come from one state of the store.</summary>
/// <param name="Version">The version of that state.</param>
/// <param name="Clock">The <see cref="CoordinationState.Clock"/> of that state, by which <see cref="StoredEntry.Expires"/> is measured.</param>
/// <param name="Entries">The entries, in ordinal order of their keys.</param>
internal sealed record StorePage(long Version, TimeSpan Clock, IReadOnlyList<StoredEntry> Entries);
