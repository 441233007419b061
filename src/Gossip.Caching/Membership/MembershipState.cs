namespace Gossip.Caching;

/// <summary>The states of <see cref="CacheMembership"/>. "Cache membership" in docs/internals/feature-internals.md has the transitions.</summary>
internal enum MembershipState
{
    /// <summary>The node has no table, so its calls wait.</summary>
    Searching,

    /// <summary>The node has a table that does not list it. It keeps no entries, and calls their owners.</summary>
    NonMember,

    /// <summary>The node votes on the next table. It serves its entries while it has a lease.</summary>
    Member,

    /// <summary>The member has voted for its own removal, and has given up a valid lease. Its running writes may go on under the next table.</summary>
    Leaving,

    /// <summary>The member has voted for its own removal after its lease expired. The cache may have gone on meanwhile.</summary>
    LeavingLate,
}

/// <summary>Why a node stopped being a member, and so dropped its entries.</summary>
internal enum LeaveReason
{
    /// <summary>The others removed it while its host was stopping.</summary>
    HandedOver,

    /// <summary>The others found it slow or silent.</summary>
    Expelled,

    /// <summary>Its cache met a cache with more nodes or more writes.</summary>
    Merged,

    /// <summary>Too few members were left to choose another table.</summary>
    NoQuorum,
}
