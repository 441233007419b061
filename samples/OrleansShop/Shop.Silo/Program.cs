using Orleans.Streams;
using Shop.Contracts;
using Shop.Silo;
using ConfigurationOptions = StackExchange.Redis.ConfigurationOptions;

var builder = WebApplication.CreateBuilder(args);
builder.UseOrleans(silo =>
{
    switch (builder.Configuration["Shop:Table"])
    {
        case "Gossip":
            silo.UseGossipClustering().AddGossipGrainStorage(CatalogGrain.Storage).AddGossipStreams(Review.Streams);
            break;
        case "Redis":
            var redis = builder.Configuration.GetConnectionString("Redis")!;
            silo.UseRedisClustering(redis).AddGossip();
            silo.AddRedisGrainStorage(CatalogGrain.Storage, options => options.ConfigurationOptions = ConfigurationOptions.Parse(redis));
            silo.AddMemoryStreams(Review.Streams, streams => streams.ConfigureStreamPubSub(StreamPubSubType.ImplicitOnly));
            break;
        case var other:
            throw new InvalidOperationException($"Shop:Table is '{other}'. Set it to Gossip or Redis.");
    }

    silo.AddGossipPlacement(); // AllowLeaveRequests in appsettings.json lets the web client order a drain
    silo.AddGossipHandler<LocalPrices>()
        .AddGossipHandler<Packer>()
        .AddStartupTask<PriceLoader>();
});

// These handlers have state, so all messages must get the same instance.
builder.Services.AddSingleton<LocalPrices>().AddSingleton<Packer>();
builder.Services.AddHostedService(services => services.GetRequiredService<Packer>());

var app = builder.Build();
app.MapHealthChecks("/ready", new() { Predicate = check => check.Tags.Contains("ready") });
app.MapHealthChecks("/live", new() { Predicate = check => check.Tags.Contains("live") });
await app.RunAsync();
