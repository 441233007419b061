using System.Collections.Immutable;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>The result of an operation on the locks or the store.</summary>
/// <param name="Outcome">The outcome.</param>
/// <param name="Version">The version of the state after the operation. Entries that the operation wrote have this version.</param>
/// <param name="Number">
/// A number whose meaning depends on the operation. It is the number of a new lease, the fencing token of a granted lock, or the sum after an
/// <see cref="AddToEntry"/>. It is 1 after the <see cref="EnlargeStore"/> that made the store large.
/// </param>
[WireMessage]
internal sealed partial record CoordinationResult(
    [Field(1)] CoordinationOutcome Outcome, [Field(2, IsSigned = true)] long Version, [Field(3, IsSigned = true)] long Number = 0)
{
    /// <summary>After a <see cref="RenewLease"/>: the locks that the lease holds, and was granted after <see cref="RenewLease.ListsAfter"/>.</summary>
    [Field(4)]
    public ImmutableArray<LockGrant> HeldLocks { get; init; } = [];

    /// <summary>After a write to a large store that was refused or has evicted entries: the details. Null otherwise.</summary>
    [Field(32)]
    public ShareResult? Share { get; init; }

    /// <summary>Reads one grant. A malformed grant does not spoil the result: its fields before the damage count.</summary>
    private static bool TryReadHeldLocks(ReadOnlySpan<byte> bytes, ImmutableArray<LockGrant>.Builder held)
    {
        ulong token = 0, request = 0;
        var reader = new WireReader(bytes);
        while (reader.Next())
        {
            if (reader.Field == LockGrant.TokenField)
            {
                reader.Read(ref token);
            }
            else if (reader.Field == LockGrant.RequestField)
            {
                reader.Read(ref request);
            }
        }

        held.Add(new LockGrant((long)token, Request: (long)request));
        return true;
    }

    private bool IsWellFormed() => Outcome <= CoordinationOutcome.Unsupported;
}

/// <summary>The effect of a write on a share of a large store.</summary>
/// <param name="Kind">The share.</param>
/// <param name="Size">The size in bytes that a refused write would have given the share.</param>
/// <param name="Limit">The limit that refused the write, in bytes.</param>
/// <param name="Evicted">The number of entries that were removed to make room.</param>
[WireMessage]
internal sealed partial record ShareResult([Field(1)] ShareKind Kind, [Field(2)] int Size = 0, [Field(3)] int Limit = 0, [Field(4)] int Evicted = 0)
{
    private bool IsWellFormed() => Kind is >= ShareKind.Application and <= ShareKind.Events;
}

/// <summary>The outcome of an operation. The numeric values are part of the wire format.</summary>
internal enum CoordinationOutcome
{
    /// <summary>The operation succeeded.</summary>
    Done = 0,

    /// <summary>The request is queued for its lock.</summary>
    Waiting = 1,

    /// <summary>A condition did not hold, or the lock is not free.</summary>
    Refused = 2,

    /// <summary>The lease, request or lock that the operation depends on has ended.</summary>
    Ended = 3,

    /// <summary>
    /// Other requests for this lock specify a different number of permits. <see cref="CoordinationResult.Number"/> holds the number that they specify.
    /// </summary>
    PermitsMismatch = 4,

    /// <summary>
    /// A limit of <see cref="CoordinationLimits"/> would be exceeded. For leases and locks, <see cref="CoordinationResult.Number"/> is the size in bytes that
    /// the limit would have had to allow.
    /// </summary>
    Full = 5,

    /// <summary>The entry is not a whole number, or the sum would be out of range.</summary>
    InvalidNumber = 6,

    /// <summary>The operation could not be decoded. Either it requires a newer version of the library, or one of its values exceeds a limit.</summary>
    Unsupported = 7,
}
