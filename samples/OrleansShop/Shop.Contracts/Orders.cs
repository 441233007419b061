using Gossip;

namespace Shop.Contracts;

/// <summary>Asks a silo to pack some items.</summary>
[GenerateSerializer, Alias("order")]
public sealed record Order(string Product, int Count) : IGossipRequest<Receipt?>;

[GenerateSerializer, Alias("receipt")]
public sealed record Receipt(string Silo, decimal Total);
