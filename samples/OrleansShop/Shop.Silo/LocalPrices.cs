using System.Collections.Immutable;
using Gossip;
using Shop.Contracts;

namespace Shop.Silo;

/// <summary>This silo's copy of the prices, which saves a grain call for each order.</summary>
internal sealed class LocalPrices(IGossipMembers members) : IMessageHandler<PriceList>, IRequestHandler<PriceQuery, Quote>
{
    private PriceList _list = new(0, []);

    public decimal? Find(string product) => Volatile.Read(ref _list).Prices.TryGetValue(product, out var price) ? price : null;

    // The higher version wins, so a repeated or late list does no harm.
    public void Apply(PriceList list) => ImmutableInterlocked.Update(ref _list, old => list.Version > old.Version ? list : old);

    public ValueTask HandleAsync(PriceList message, MessageContext context, CancellationToken cancellationToken)
    {
        Apply(message);
        return ValueTask.CompletedTask;
    }

    public ValueTask<Quote> HandleAsync(PriceQuery request, MessageContext context, CancellationToken cancellationToken) =>
        ValueTask.FromResult(new Quote(members.View.Local.Name, Find(request.Product)));
}
