namespace Gossip.Transport;

/// <summary>Closes a connection whose large frame has stalled while the <see cref="ReceiveBudget"/> is used up.</summary>
internal sealed class ReceiveBudgetException(int limit)
    : TimeoutException($"A large frame has stalled, while unfinished frames use up the {limit >> 20} MiB that all connections share.");
