namespace Gossip.Coordination;

/// <summary>An edit of one store entry, as part of a write.</summary>
/// <param name="Key">The key of the entry.</param>
internal abstract record StoreEdit(string Key);

/// <summary>Writes an entry, whether it exists or not.</summary>
/// <param name="Key">The key.</param>
/// <param name="Kind">The encoding of the value.</param>
/// <param name="Value">The value.</param>
/// <param name="TimeToLive">The time after which the entry is removed; zero if it does not expire.</param>
/// <param name="BoundTo">
/// The fencing token of a lock, or the number of a lease. The entry is removed when that lock or lease ends. 0 if the entry is not bound to either.
/// </param>
internal sealed record SetEntry(string Key, PayloadKind Kind, ReadOnlyMemory<byte> Value, TimeSpan TimeToLive = default, long BoundTo = 0) : StoreEdit(Key);

/// <summary>Removes an entry, if it exists.</summary>
/// <param name="Key">The key.</param>
internal sealed record DeleteEntry(string Key) : StoreEdit(Key);

/// <summary>Adds an amount to an integer that is stored as text. A missing entry counts as 0.</summary>
/// <param name="Key">The key.</param>
/// <param name="Amount">The amount; may be negative.</param>
internal sealed record AddToEntry(string Key, long Amount) : StoreEdit(Key);

/// <summary>A condition of a write.</summary>
/// <param name="Kind">The kind of condition.</param>
/// <param name="Key">The key of the entry; for <see cref="StoreConditionKind.Held"/>, the name of the lock.</param>
/// <param name="Number">The expected version of the entry; for <see cref="StoreConditionKind.Held"/>, the fencing token of the lock.</param>
internal readonly record struct StoreCondition(StoreConditionKind Kind, string Key, long Number = 0);

/// <summary>The kinds of conditions. The numeric values are part of the wire format.</summary>
internal enum StoreConditionKind
{
    None = 0,

    /// <summary>The entry does not exist.</summary>
    Absent = 1,

    /// <summary>The entry exists.</summary>
    Exists = 2,

    /// <summary>The entry has this version.</summary>
    Version = 3,

    /// <summary>The lock is held with this token.</summary>
    Held = 4,
}
