namespace Orleans.Clustering.Gossip;

/// <summary>How a silo protects Orleans' silo port and gateway. Two silos use the lower of their levels, and a client uses that of its gateway.</summary>
public enum GrainConnections
{
    /// <summary>Any process that reaches a port can call grains, as in plain Orleans.</summary>
    Open = 0,

    /// <summary>Both sides prove once for each connection that they have one of the cluster's keys. Calls are not encrypted, and are no slower.</summary>
    Authenticated = 1,

    /// <summary>As <see cref="Authenticated"/>, and calls use TLS, with a certificate that is derived from the key.</summary>
    Encrypted = 2,
}
