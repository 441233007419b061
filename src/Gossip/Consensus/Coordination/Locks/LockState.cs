using System.Collections.Immutable;
using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>A lock that at least one node holds or waits for.</summary>
/// <param name="Permits">How many non-shared requests can hold the lock at the same time.</param>
[WireMessage(KeepsUnknown = true), KeyField(1, typeof(string), Name = "Name", MaxBytes = CoordinationLimits.MaxNameBytes)]
internal sealed partial record LockState([Field(2)] int Permits)
{
    /// <summary>The requests that hold the lock, by fencing token.</summary>
    [Field(3)]
    public ImmutableSortedDictionary<long, LockRequest> Holders { get; init; } = ImmutableSortedDictionary<long, LockRequest>.Empty;

    /// <summary>The waiting requests, by queue position.</summary>
    [Field(4)]
    public ImmutableSortedDictionary<long, LockRequest> Waiting { get; init; } = ImmutableSortedDictionary<long, LockRequest>.Empty;

    /// <summary>Encoded fields that only newer library versions understand. They are written back unchanged.</summary>
    public ReadOnlyMemory<byte> Unknown { get; init; }

    public bool IsEmpty => Holders.IsEmpty && Waiting.IsEmpty;

    /// <summary>Whether a request could hold the lock together with those that hold it now.</summary>
    public bool CanGrant(bool isShared)
    {
        if (Holders.IsEmpty)
        {
            return true;
        }

        // Shared requests never hold the lock together with non-shared ones, so the first holder shows the kind of all holders.
        var isHeldShared = Holders.First().Value.IsShared;
        return isShared ? isHeldShared : !isHeldShared && Holders.Count < Permits;
    }

    private bool IsWellFormed() => !IsEmpty;
}

/// <summary>A request for a lock.</summary>
/// <param name="Lease">The lease of the node.</param>
/// <param name="Number">The number that the node assigned to the request.</param>
/// <param name="IsShared">Whether the request shares the lock with all other shared requests.</param>
[WireMessage(KeepsUnknown = true), KeyField(4, typeof(long), Name = "TokenOrPosition")]
internal sealed partial record LockRequest([Field(1)] long Lease, [Field(2)] long Number, [Field(3)] bool IsShared)
{
    /// <summary>Encoded fields that only newer library versions understand. They are written back unchanged.</summary>
    public ReadOnlyMemory<byte> Unknown { get; init; }
}

/// <summary>A granted lock.</summary>
/// <param name="Token">The fencing token.</param>
/// <param name="Lease">The lease of the node.</param>
/// <param name="Request">The number of the request.</param>
/// <param name="HasWaited">
/// Whether the request was queued before it was granted, in which case its node must be notified. This flag is local, and not part of the value that the voters
/// agree on.
/// </param>
[WireMessage]
internal readonly partial record struct LockGrant(
    [Field(LockGrant.TokenField, IsSigned = true)] long Token,
    long Lease = 0,
    [Field(LockGrant.RequestField, IsSigned = true)] long Request = 0,
    bool HasWaited = false) : IComparable<LockGrant>
{
    public const int TokenField = 1;
    public const int RequestField = 2;

    /// <summary>Compares tokens, which are unique.</summary>
    public int CompareTo(LockGrant other) => Token.CompareTo(other.Token);
}
