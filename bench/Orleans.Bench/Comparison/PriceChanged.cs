using Gossip;
using Microsoft.Extensions.Logging;
using Orleans.Concurrency;
using Orleans.Services;

namespace Orleans.Bench.Comparison;

/// <summary>The message that all silos get, as in the README.</summary>
[GenerateSerializer]
public record PriceChanged(string Product, decimal Price);

/// <summary>Orleans' own way to reach a given silo.</summary>
public interface IPriceService : IGrainService
{
    /// <summary>Receives a message, and does nothing.</summary>
    ValueTask HandleAsync(PriceChanged message);
}

[Reentrant]
internal sealed class PriceService(GrainId id, Silo silo, ILoggerFactory loggers) : GrainService(id, silo, loggers), IPriceService
{
    public ValueTask HandleAsync(PriceChanged message) => default;
}

internal sealed class PriceHandler : IMessageHandler<PriceChanged>
{
    public ValueTask HandleAsync(PriceChanged message, MessageContext context, CancellationToken cancellationToken) => default;
}
