using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>An entry of the store.</summary>
/// <param name="Key">The key.</param>
/// <param name="Kind">The encoding of the value.</param>
/// <param name="Value">The value.</param>
/// <param name="Version">The version of the store at which the entry was written.</param>
[WireMessage(KeepsUnknown = true)]
internal sealed partial record StoredEntry(
    [Field(1, MaxBytes = CoordinationLimits.MaxNameBytes)] string Key,
    [Field(2)] PayloadKind Kind,
    [Field(3)] ReadOnlyMemory<byte> Value,
    [Field(4)] long Version)
{
    /// <summary>The time on <see cref="CoordinationState.Clock"/> at which the entry expires; zero if it does not expire.</summary>
    [Field(5)]
    public TimeSpan Expires { get; init; }

    /// <summary>
    /// The fencing token of a lock, or the number of a lease. The entry is removed when that lock or lease ends. 0 if the entry is not bound to either.
    /// </summary>
    [Field(6)]
    public long BoundTo { get; init; }

    /// <summary>For an entry of a queue, its writer's clock as a <see cref="CoordinationChange.Floor"/>. Zero for any other entry.</summary>
    [Field(7, Max = CoordinationLimits.MaxNumber)]
    public long QueuedAt { get; init; }

    public bool IsQueued => QueuedAt > 0;

    /// <summary>Encoded fields that only newer library versions understand. They are written back unchanged.</summary>
    public ReadOnlyMemory<byte> Unknown { get; init; }

    /// <summary>Whether two entries are equal, with their bytes compared by content.</summary>
    public bool HasContentOf(StoredEntry other) =>
        (Version, Key, Kind, Expires, BoundTo, QueuedAt) == (other.Version, other.Key, other.Kind, other.Expires, other.BoundTo, other.QueuedAt)
        && Value.Span.SequenceEqual(other.Value.Span) && Unknown.Span.SequenceEqual(other.Unknown.Span);
}

/// <summary>One change of one entry.</summary>
/// <param name="Version">The version of the store after the change.</param>
/// <param name="Key">The key.</param>
/// <param name="Entry">The entry after the change; null when it was removed.</param>
/// <remarks>The encoded change has no entry if that entry is current (still in the store), because the store's entries are encoded separately.</remarks>
[WireMessage(KeepsUnknown = true, Order = [1, 2, 4, 3]), KeyField(4, typeof(bool), Name = "IsCurrent")]
internal sealed partial record StoredChange(
    [Field(1)] long Version, [Field(2, MaxBytes = CoordinationLimits.MaxNameBytes)] string Key, [Field(3)] StoredEntry? Entry)
{
    /// <summary>Encoded fields that only newer library versions understand. They are written back unchanged.</summary>
    public ReadOnlyMemory<byte> Unknown { get; init; }
}
