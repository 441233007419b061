using Gossip;
using Shop.Contracts;

namespace Shop.Silo;

/// <summary>Stands in for slow work: it packs one item a second, and publishes its backlog as metadata.</summary>
internal sealed class Packer(IGossipMembers members, LocalPrices prices) : BackgroundService, IRequestHandler<Order, Receipt?>
{
    private long _backlog;

    /// <returns>The receipt, or null if the product has no price.</returns>
    public ValueTask<Receipt?> HandleAsync(Order request, MessageContext context, CancellationToken cancellationToken)
    {
        if (prices.Find(request.Product) is not { } price)
        {
            return ValueTask.FromResult<Receipt?>(null);
        }

        Interlocked.Add(ref _backlog, request.Count);
        return ValueTask.FromResult<Receipt?>(new(members.View.Local.Name, price * request.Count));
    }

    // The host starts this service after the silo. So the backlog appears, and orders arrive, only when the prices are loaded.
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        long? published = null;
        do
        {
            var backlog = Interlocked.Read(ref _backlog) > 0 ? Interlocked.Decrement(ref _backlog) : 0;
            if (backlog != published)
            {
                await members.SetMetadataAsync(SiloKeys.Backlog, backlog, stoppingToken);
                published = backlog;
            }
        }
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }
}
