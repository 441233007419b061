using Gossip.Wire;

namespace Gossip.Coordination;

/// <summary>
/// Notifies a node that its lock request was granted, or that the state of the locks and the store has a new version. The coordinator (the node that proposes
/// changes) sends it. Delivery is not guaranteed.
/// </summary>
/// <param name="Lease">The number of the receiving node's lease; 0 if the event only announces a new version.</param>
/// <param name="Request">The number of the request that was granted.</param>
/// <param name="Token">The fencing token of the granted lock.</param>
/// <param name="Version">The version of the state.</param>
[WireMessage]
internal readonly partial record struct CoordinationEvent(
    [Field(1, IsSigned = true)] long Lease,
    [Field(2, IsSigned = true)] long Request,
    [Field(3, IsSigned = true)] long Token,
    [Field(4, IsSigned = true)] long Version)
{
    /// <summary>Creates an event that grants nothing, and only makes the node's watches read again.</summary>
    public static CoordinationEvent ForVersion(long version) => new(Lease: 0, Request: 0, Token: 0, version);

    public byte[] Encode() => WireEncoding.Encode(this, Write);
}
