namespace Orleans.Clustering.Gossip;

/// <summary>How the start of a guarded connection has ended.</summary>
internal closed record Handshake
{
    /// <summary>The other side has proved a key.</summary>
    public sealed record Proven(ProvenKey Proof) : Handshake;

    /// <summary>The other side has proved nothing, which an open silo allows.</summary>
    public sealed record Unproven : Handshake;

    /// <summary>The other side is refused. The reason has the cause and the cure.</summary>
    public sealed record Refused(string Reason) : Handshake;

    /// <summary>The connection has ended before the other side said anything, as that of a health check does.</summary>
    public sealed record Ended : Handshake;
}
