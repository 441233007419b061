// A silo with a web server. Its address, seeds, key and data directory come from the manifests in this folder.
// Its ids are in appsettings.json, where the tool finds them too.
using Gossip;
using KubernetesSilo;

var builder = WebApplication.CreateBuilder(args);
builder.Logging.AddFilter("Microsoft.AspNetCore", LogLevel.Warning).AddFilter("Orleans", LogLevel.Warning).AddFilter("Polly", LogLevel.Warning);
builder.Services.AddHealthChecks();
builder.UseOrleans(silo => silo
    .UseGossipClustering()
    .AddGossipPlacement() // for the drain in the manifests' preStop hook
    .AddGossipGrainStorage("carts")
    .UseGossipReminders());

var app = builder.Build();
app.MapHealthChecks("/ready", new() { Predicate = check => check.Tags.Contains("ready") });
app.MapHealthChecks("/live", new() { Predicate = check => check.Tags.Contains("live") });

app.MapGet("/silos", (IClusterMembershipService membership) => Lines(membership.CurrentSnapshot.Members.Values
    .Where(silo => silo.Status == SiloStatus.Active)
    .Select(silo => silo.SiloAddress.Endpoint.Address)));

app.MapGet("/table", async (GossipNode node, CancellationToken cancellationToken) =>
{
    var table = await node.GetTableStatusAsync(cancellationToken);
    return Lines([$"incarnation: {table.Incarnation}", $"quorum: {table.HasQuorum}", $"voter: {table.IsVoter}", $"diagnosis: {table.Diagnosis}"]);
});

app.MapPost("/reminders/{order:long}", (long order, IGrainFactory grains) => grains.GetGrain<IOrderGrain>(order).RemindAsync());

// The range from 0 to 0 is the whole ring of hashes.
app.MapGet("/reminders", async (IReminderTable table) => Lines((await table.ReadRows(0, 0)).Reminders.Select(row => row.GrainId.GetIntegerKey())));

app.MapPost("/carts/{cart:long}", (long cart, IGrainFactory grains, int saveSeconds = 0) =>
    grains.GetGrain<ICartGrain>(cart).AddItemAsync(TimeSpan.FromSeconds(saveSeconds)));

app.MapGet("/carts/{cart:long}", (long cart, IGrainFactory grains) => grains.GetGrain<ICartGrain>(cart).CountItemsAsync());

await app.RunAsync();

static string Lines<T>(IEnumerable<T> items) => string.Concat(items.Select(item => $"{item}\n"));
