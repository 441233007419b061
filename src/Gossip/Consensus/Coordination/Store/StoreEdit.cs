using Gossip.Wire;
using static Gossip.Coordination.CoordinationLimits;

namespace Gossip.Coordination;

/// <summary>An edit of one store entry, as part of a write.</summary>
/// <param name="Key">The key of the entry.</param>
[WireMessage(RefusesUnknown = true, Order = [2, 1]), KindField(1, typeof(int))]
internal abstract partial record StoreEdit([Field(2, MaxBytes = MaxNameBytes, IsRequired = true)] string Key);

/// <summary>Writes an entry, whether it exists or not.</summary>
/// <param name="Key">The key.</param>
/// <param name="Kind">The encoding of the value.</param>
/// <param name="Value">The value.</param>
/// <param name="TimeToLive">The time after which the entry is removed; zero if it does not expire.</param>
/// <param name="BoundTo">
/// The fencing token of a lock, or the number of a lease. The entry is removed when that lock or lease ends. 0 if the entry is not bound to either.
/// </param>
[WireKind(1)]
internal sealed record SetEntry(
    string Key,
    [Field(4)] PayloadKind Kind,
    [Field(5, MaxBytes = MaxValueBytes, MayShare = true)] ReadOnlyMemory<byte> Value,
    [Field(6, Max = MaxNumber)] TimeSpan TimeToLive = default,
    [Field(7, Max = MaxNumber)] long BoundTo = 0) : StoreEdit(Key);

/// <summary>Removes an entry, if it exists.</summary>
/// <param name="Key">The key.</param>
[WireKind(2)]
internal sealed record DeleteEntry(string Key) : StoreEdit(Key);

/// <summary>Adds an amount to an integer that is stored as text. A missing entry counts as 0.</summary>
/// <param name="Key">The key.</param>
/// <param name="Amount">The amount; may be negative.</param>
[WireKind(3)]
internal sealed record AddToEntry(string Key, [Field(3, IsSigned = true)] long Amount) : StoreEdit(Key);

/// <summary>A condition of a write.</summary>
/// <param name="Kind">The kind of condition.</param>
/// <param name="Key">The key of the entry; for <see cref="StoreConditionKind.Held"/>, the name of the lock.</param>
/// <param name="Number">The expected version of the entry; for <see cref="StoreConditionKind.Held"/>, the fencing token of the lock.</param>
[WireMessage(RefusesUnknown = true), IgnoredField(4, typeof(int)), IgnoredField(5, typeof(ReadOnlyMemory<byte>), MaxBytes = SmallValueBytes)]
[IgnoredField(6, typeof(ulong)), IgnoredField(7, typeof(ulong))] // field numbers that only a StoreEdit uses
internal readonly partial record struct StoreCondition(
    [Field(1)] StoreConditionKind Kind, [Field(2, MaxBytes = MaxNameBytes, IsRequired = true)] string Key, [Field(3, IsSigned = true)] long Number = 0)
{
    private bool IsWellFormed() => Kind is > StoreConditionKind.None and <= StoreConditionKind.Held;
}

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
