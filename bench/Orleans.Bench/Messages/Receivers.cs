using Gossip;
using Microsoft.Extensions.Logging;
using Orleans.Bench.Calls;
using Orleans.Concurrency;
using Orleans.Placement;
using Orleans.Runtime.Services;
using Orleans.Services;

namespace Orleans.Bench.Messages;

/// <summary>Orleans' own way to reach a given silo. Each method does the same as the handler of its message.</summary>
public interface IPriceService : IGrainService
{
    /// <summary>Does nothing.</summary>
    ValueTask HandleAsync(PriceChanged message);

    /// <summary>Does nothing.</summary>
    ValueTask HandleAsync(PriceList message);

    /// <summary>Does nothing.</summary>
    ValueTask HandleAsync(Document message);

    /// <summary>Awaits a grain.</summary>
    ValueTask HandleAsync(PriceToNote message);

    /// <summary>Awaits a slow database.</summary>
    ValueTask HandleAsync(PriceToStore message);

    /// <summary>Blocks its thread.</summary>
    ValueTask HandleAsync(Block message);
}

/// <summary>The grain that the handlers of one silo call. Its key is the silo's name.</summary>
public interface IPriceBook : IGrainWithStringKey
{
    /// <summary>Does nothing.</summary>
    ValueTask NoteAsync(string product, decimal price);
}

[PreferLocalPlacement]
internal sealed class PriceBook : Grain, IPriceBook
{
    public ValueTask NoteAsync(string product, decimal price) => default;
}

[Reentrant]
internal sealed class PriceService(GrainId id, Silo silo, ILoggerFactory loggers, IGrainFactory grains, ILocalSiloDetails local)
    : GrainService(id, silo, loggers), IPriceService
{
    public ValueTask HandleAsync(PriceChanged message) => default;

    public ValueTask HandleAsync(PriceList message) => default;

    public ValueTask HandleAsync(Document message) => default;

    public async ValueTask HandleAsync(PriceToNote message) => await grains.GetGrain<IPriceBook>(local.Name).NoteAsync(message.Product, message.Price);

    public ValueTask HandleAsync(PriceToStore message) => SlowDatabase.WriteAsync();

    public ValueTask HandleAsync(Block message)
    {
        Thread.Sleep(message.Time);
        return default;
    }
}

internal sealed class PriceServices(IServiceProvider services) : GrainServiceClient<IPriceService>(services)
{
    public IPriceService Of(SiloAddress silo) => GetGrainService(silo);
}

internal sealed class PriceHandler
    : IMessageHandler<PriceChanged>, IMessageHandler<PriceList>, IMessageHandler<Document>, IMessageHandler<PriceToStore>, IMessageHandler<Block>
{
    public ValueTask HandleAsync(Document message, MessageContext context, CancellationToken cancellationToken) => default;

    public ValueTask HandleAsync(PriceChanged message, MessageContext context, CancellationToken cancellationToken) => default;

    public ValueTask HandleAsync(PriceList message, MessageContext context, CancellationToken cancellationToken) => default;

    public ValueTask HandleAsync(PriceToStore message, MessageContext context, CancellationToken cancellationToken) => SlowDatabase.WriteAsync();

    public ValueTask HandleAsync(Block message, MessageContext context, CancellationToken cancellationToken)
    {
        Thread.Sleep(message.Time);
        return default;
    }
}

internal sealed class NoteHandler(IGrainFactory grains, ILocalSiloDetails local) : IMessageHandler<PriceToNote>
{
    public async ValueTask HandleAsync(PriceToNote message, MessageContext context, CancellationToken cancellationToken) =>
        await grains.GetGrain<IPriceBook>(local.Name).NoteAsync(message.Product, message.Price);
}
