using System.Net;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;

namespace Gossip.SiloProgram.Values;

/// <summary>Runs one silo on a data directory. Its grains are called by a client, because a call within a silo would not serialize the result.</summary>
internal static class ValuesProgram
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    /// <summary>Outlasts the time for which a writer keeps what it knows of the store's size.</summary>
    private static readonly TimeSpan SizeLifetime = TimeSpan.FromMilliseconds(200);

    public static async Task RunAsync(string arguments)
    {
        var settings = JsonSerializer.Deserialize<ValuesProtocol>(arguments)!;
        using var silo = await BuildSilo(settings).StartAsync();
        using var client = await BuildClient(settings).StartAsync();
        foreach (var order in settings.Orders)
        {
            if (order.Verb == ValueVerb.FillHalf)
            {
                await FillHalfAsync(silo.Services.GetRequiredService<GossipNode>(), order.Shelf);
                continue;
            }

            var shelf = client.Services.GetRequiredService<IGrainFactory>().GetGrain<IShelfGrain>(order.Shelf);
            foreach (var seed in Enumerable.Range(settings.FirstSeed, settings.Seeds))
            {
                await (order.Verb switch
                {
                    ValueVerb.Write => shelf.WriteAsync(seed),
                    ValueVerb.WriteAgain => shelf.WriteAgainAsync(seed),
                    _ => PrintAsync(shelf, seed),
                });
            }
        }

        await client.StopAsync();
        await silo.StopAsync();
    }

    private static IHostBuilder BuildSilo(ValuesProtocol settings) => new HostBuilder().UseOrleans(silo => silo
        .ConfigureEndpoints(IPAddress.Loopback, settings.Ports[0], settings.Ports[1])
        .UseGossipClustering(options =>
        {
            options.MessageTypes.DeclareConverterHarmless<Sku>();
            options.MessageTypes.DeclareConverterHarmless<CustomerId>();
            options.BindAddress = $"127.0.0.1:{settings.Ports[2]}";
            options.Table = new TableOptions { Founding = TableFounding.Single, DataDirectory = settings.DataDirectory, OperationTimeout = Patience };
        })
        .Services.KeepGrainsBeside(typeof(ValuesProgram)));

    private static IHostBuilder BuildClient(ValuesProtocol settings) => new HostBuilder().UseOrleansClient(client => client
        .UseStaticClustering(new IPEndPoint(IPAddress.Loopback, settings.Ports[1]))
        .Configure<ConnectionOptions>(static options => options.OpenConnectionTimeout = Patience)
        .Configure<ClientMessagingOptions>(static options => options.ResponseTimeout = Patience));

    private static async Task FillHalfAsync(GossipNode node, string shelf)
    {
        StoreShare? share = null;
        while (share is not { Percent: >= 50 })
        {
            await node.Store.SetAsync($"{shelf}/{Guid.NewGuid()}", new byte[500_000]);
            share = (await node.GetTableStatusAsync()).StoreUsage?.Shares.Single(static each => each.Name == "application");
        }

        await Task.Delay(SizeLifetime);
    }

    private static async Task PrintAsync(IShelfGrain shelf, int seed)
    {
        string returned;
        try
        {
            returned = ValueText.Of(await shelf.ReadAsync(seed));
        }
        catch (Exception e) when (e is not TimeoutException)
        {
            returned = e.GetType().Name;
        }

        var drawn = new ValueDraw(seed).Draw();
        var type = $"{ValueText.NameOf(drawn.Value.GetType())} as {drawn.Read.Name}";
        var reading = new ValueReading(shelf.GetPrimaryKeyString(), seed, type, ValueText.Of(drawn.Value), returned);
        Console.WriteLine(JsonSerializer.Serialize(reading));
    }
}
