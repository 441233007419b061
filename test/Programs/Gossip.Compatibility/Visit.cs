namespace Gossip.Compatibility;

/// <summary>A request and its reply. Only Orleans' form keeps the kind of the time, and only a type of the same name reads that form.</summary>
public sealed record Visit(DateTime Time);
