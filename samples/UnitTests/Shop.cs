using System.Text;
using Gossip;

namespace UnitTests;

public sealed record Order(string Item, int Count) : IGossipRequest<Price>;

public sealed record Price(decimal Amount);

/// <summary>The code under test. In an application, <c>builder.AddGossip()</c> registers all that its constructor takes.</summary>
public sealed class Shop(
    IGossipMembers members, IGossipMessaging messages, IGossipTopics topics, IGossipStreams streams, IGossipLocks locks, IGossipStore store, ITableClient table)
{
    public const int ReportStream = 130;

    /// <summary>Finds the warehouses in a region.</summary>
    public IEnumerable<NodeId> Warehouses(string region) =>
        members.View.WithTag("warehouse").Where(member => member.Metadata.ConvertOr("region", "") == region).Select(member => member.Id);

    /// <summary>Tells the other members that this shop takes no more orders.</summary>
    public Task CloseAsync(CancellationToken cancellationToken) =>
        members.UpdateAsync(update => update.RemoveTag("shop").Set("closed", true), cancellationToken);

    /// <summary>Sends an order to the warehouses, and returns those that did not take it.</summary>
    public async Task<IEnumerable<NodeId>> ShipAsync(Order order, CancellationToken cancellationToken)
    {
        var result = await messages.SendAsync(Target.Tag("warehouse"), order, cancellationToken);
        return result.Targets.Where(target => !target.Succeeded).Select(target => target.Target.Id);
    }

    /// <summary>Asks one node for a price. Returns null if that node is too slow.</summary>
    public async Task<Price?> QuoteAsync(Order order, CancellationToken cancellationToken)
    {
        try
        {
            return await messages.RequestAsync(Target.Tag("pricing"), order, cancellationToken);
        }
        catch (RequestTimeoutException)
        {
            return null;
        }
    }

    /// <summary>Confirms each order that is published.</summary>
    public Task<IAsyncDisposable> ConfirmOrdersAsync(CancellationToken cancellationToken) => topics.SubscribeAsync<Order>(
        "orders.>",
        async (order, context, token) => await topics.PublishAsync($"confirmed.{context.Headers["customer"]}", order.Item, token),
        cancellationToken);

    /// <summary>Sends a report to another node.</summary>
    public async Task UploadAsync(NodeId archive, string report, CancellationToken cancellationToken)
    {
        await using var stream = await streams.OpenAsync(archive, ReportStream, cancellationToken);
        await stream.Output.WriteAsync(Encoding.UTF8.GetBytes(report), cancellationToken);
        await stream.Output.CompleteAsync();
    }

    /// <summary>Takes an order from the stock, on one node at a time.</summary>
    public async Task<bool> ReserveAsync(Order order, CancellationToken cancellationToken)
    {
        await using var held = await locks.AcquireAsync(order.Item, TimeSpan.FromSeconds(5), cancellationToken);
        var left = await store.GetAsync<int>($"stock/{order.Item}", cancellationToken) - order.Count;
        return left >= 0 && await store.CommitAsync(changes => changes.While(held).Set($"stock/{order.Item}", left), cancellationToken);
    }

    /// <summary>Claims a region, unless another shop has it.</summary>
    public async Task<bool> ClaimAsync(string region, CancellationToken cancellationToken)
    {
        var seen = await table.ReadRowAsync(region, cancellationToken);
        return seen.Find(region) is null && await table.InsertRowAsync(region, new byte[] { 1 }, seen.Version, cancellationToken: cancellationToken);
    }
}
