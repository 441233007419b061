using Gossip;
using Orleans.Clustering.Gossip;
using Orleans.Streams;
using Shop.Contracts;
using Shop.Web;

var builder = WebApplication.CreateBuilder(args);
builder.UseOrleansClient(client =>
{
    switch (builder.Configuration["Shop:Table"])
    {
        case "Gossip":
            client.UseGossipClustering().AddGossipStreams(Review.Streams);
            break;
        case "Redis":
            client.UseRedisClustering(builder.Configuration.GetConnectionString("Redis")!).AddGossip().AddMemoryStreams(Review.Streams);
            break;
        case var other:
            throw new InvalidOperationException($"Shop:Table is '{other}'. Set it to Gossip or Redis.");
    }
});
builder.Services.AddSingleton<SiloList>().AddProblemDetails();

var app = builder.Build();
app.UseExceptionHandler(new ExceptionHandlerOptions
{
    StatusCodeSelector = error => error is GossipException or OrleansException or TimeoutException
        ? StatusCodes.Status503ServiceUnavailable
        : StatusCodes.Status500InternalServerError,
});
app.MapHealthChecks("/ready", new() { Predicate = check => check.Tags.Contains("ready") });
app.MapHealthChecks("/live", new() { Predicate = check => check.Tags.Contains("live") });

app.MapGet("/silos", (SiloList list) => list.Silos);

app.MapPost("/silos/{name}/drain", async (string name, SiloList list, GossipSilos silos, CancellationToken cancellationToken) =>
    list.FindSilo(name) is { } silo ? Results.Ok(await silos.DrainAsync(silo, progress: null, cancellationToken)) : UnknownSilo());

app.MapPost("/silos/{name}/uncordon", async (string name, SiloList list, GossipSilos silos, CancellationToken cancellationToken) =>
{
    if (list.FindSilo(name) is not { } silo)
    {
        return UnknownSilo();
    }

    await silos.UncordonAsync(silo, cancellationToken);
    return Results.NoContent();
});

app.MapPost("/baskets/{customer}/{product}", (string customer, string product, IGrainFactory grains) =>
    grains.GetGrain<IBasketGrain>(customer).AddAsync(product));

app.MapPut("/prices/{product}/{price:decimal}", async (string product, decimal price, IGrainFactory grains) =>
{
    await grains.GetGrain<ICatalogGrain>(0).SetPriceAsync(product, price);
    return Results.NoContent();
});

app.MapGet("/prices/{product}", (string product, IGossipMessaging messaging, CancellationToken cancellationToken) => messaging
    .RequestEachAsync(Target.Silos(), new PriceQuery(product), cancellationToken)
    .Where(answer => answer.Succeeded)
    .Select(answer => answer.Reply)
    .OrderBy(quote => quote.Silo));

app.MapPost("/orders/{product}/{count:int:min(1)}", async (string product, int count, IGossipMessaging messaging) =>
{
    // A cordoned silo comes last, however short its backlog is.
    var packer = Target.Least(SiloKeys.Backlog, Target.Silos(SiloTags.Packing));
    var receipt = await messaging.RequestAsync(packer, new Order(product, count));
    return receipt is null ? Results.NotFound("This product has no price. Set one first.") : Results.Ok(receipt);
});

app.MapPut("/reviews/{product}/{customer}/{stars:int:range(1,5)}", async (string product, string customer, int stars, IClusterClient client) =>
{
    await client.GetStreamProvider(Review.Streams).GetStream<Review>(Review.Streams, product).OnNextAsync(new Review(customer, stars));
    return Results.Accepted();
});

app.MapGet("/reviews/{product}", (string product, IGrainFactory grains) => grains.GetGrain<IReviewsGrain>(product).ListAsync());

await app.RunAsync();

static IResult UnknownSilo() => Results.NotFound("No silo has this name. /silos lists them.");
