namespace Orleans.Clustering.Gossip;

/// <summary>Whose membership table the calls of a silo or client have chosen.</summary>
/// <param name="IsOurs">Whether Orleans uses the table of this package.</param>
/// <param name="IsExternal">Whether gossip only runs beside another provider. Its addresses and seeds then come from Orleans, and it needs no voters.</param>
/// <param name="ReplacesAnother">Whether the table of this package takes the place of a provider that was registered before it.</param>
internal sealed record TableMode(bool IsOurs, bool IsExternal, bool ReplacesAnother);
