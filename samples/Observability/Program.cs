// Metrics for Prometheus, with alert rules, a Grafana dashboard, and the live page of the cluster.
//
//   dotnet run --project samples/Observability
//
// Then open http://127.0.0.1:9464/cluster. The metrics are at http://127.0.0.1:9464/metrics.
// With Prometheus and Grafana: docker compose -f samples/Observability/compose.yaml up --build

using Gossip;
using OpenTelemetry.Metrics;
using Samples;

const int CopyStream = MessageTypeNumber.FirstUser; // a stream has no message type, so a number selects its handler
string[] seeds = [.. FreePorts.Find(3).Select(port => $"127.0.0.1:{port}")];

var builder = WebApplication.CreateBuilder(args);
builder.Logging.SetMinimumLevel(LogLevel.Warning);
if (builder.Configuration["urls"] is null)
{
    builder.WebHost.UseUrls("http://127.0.0.1:9464");
}

builder.AddGossip(options => Configure(options, seeds[0]));
builder.Services.AddOpenTelemetry().WithMetrics(metrics => metrics.AddMeter("Gossip").AddPrometheusExporter());
var app = builder.Build();
app.MapPrometheusScrapingEndpoint();
app.MapGossipDashboard("/cluster").AllowAnonymous(); // in production, RequireAuthorization()

// Normally each node has its own process. Here all three share one process, and the metric tag gossip.node tells them apart.
var first = app.Services.GetRequiredService<GossipNode>();
await using var second = CreateNode(seeds[1]);
await using var third = CreateNode(seeds[2]);
foreach (var node in new[] { first, second, third })
{
    node.Messages.Handle<Order>((_, _, token) => new ValueTask(Task.Delay(2, token)));
    node.Streams.Handle(CopyStream, async (stream, token) => await stream.Input.CopyToAsync(Stream.Null, token));
}

await Task.WhenAll(app.StartAsync(), second.StartAsync(), third.StartAsync());
await second.WaitForMembersAsync(3);
await second.Topics.SubscribeAsync<Order>("orders.*", (_, _, _) => ValueTask.CompletedTask);
Console.WriteLine($"ready: {app.Urls.First()}/metrics and {app.Urls.First()}/cluster");

var stopping = app.Lifetime.ApplicationStopping;
try
{
    for (var number = 1; ; number++)
    {
        await WorkAsync(number);
        await Task.Delay(TimeSpan.FromMilliseconds(50), stopping);
    }
}
catch (Exception e) when (stopping.IsCancellationRequested && e is OperationCanceledException or GossipException)
{
    await app.WaitForShutdownAsync();
}

// Generates a little of each kind of activity that the dashboards show, including a message that fails.
async Task WorkAsync(int number)
{
    var order = new Order(number, "tea");
    await first.Messages.SendAsync(Target.Node(second.Id), order, cancellationToken: stopping);
    await first.Messages.SendAsync(Target.Node(third.Id), new Refund(number), cancellationToken: stopping);
    await third.Messages.SendAsync(Target.All, order, new SendOptions { Delivery = Delivery.BestEffort }, stopping);
    await third.Topics.PublishAsync("orders.new", order, cancellationToken: stopping);
    await using (var held = await second.Locks.AcquireAsync("import", cancellationToken: stopping))
    {
        await second.Store.SetAsync("last-order", $"order {number}", new() { While = held }, stopping);
    }

    await using var stream = await first.Streams.OpenAsync(third.Id, CopyStream, cancellationToken: stopping);
    await stream.Output.WriteAsync(new byte[1024], stopping);
    await stream.Output.CompleteAsync();
}

GossipNode CreateNode(string address)
{
    var options = new GossipOptions();
    Configure(options, address);
    return GossipNode.Create(options);
}

void Configure(GossipOptions options, string address)
{
    options.ClusterName = "observability";
    options.BindAddress = address;
    options.Table = new TableOptions();
    foreach (var seed in seeds)
    {
        options.Seeds.Add(seed);
    }
}

internal sealed record Order(int Number, string Item);

/// <summary>A message that no node handles, so that the dashboards have failures to show.</summary>
internal sealed record Refund(int Number);
