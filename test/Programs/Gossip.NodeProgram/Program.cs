// The node that tests run in containers and pods. It is configured by environment variables, and reports its state over HTTP.
//
//   docker compose -f test/Programs/Gossip.NodeProgram/compose.yaml up --scale node=5
//
// GossipOptions are set by variables such as Gossip__ClusterName, Gossip__Seeds__0, Gossip__Tags__0, Gossip__Metadata__name and
// Gossip__Table__Expect. ASPNETCORE_URLS sets the address for HTTP. With Silo=true the node is an Orleans silo, too.
//
// POST /writing/start makes the node read and write the cluster's table continuously, until POST /writing/stop. The variable History names
// a file in which each operation is recorded, so that a test can check the results. The variable Pace sets the longest pause between two
// operations.

using Gossip;
using Node;

const string On = "/writing/start";
const string Off = "/writing/stop";

var builder = WebApplication.CreateBuilder(args);
builder.AddGossip(static options =>
{
    options.Table ??= new TableOptions();
    options.MessageTypes.Register<Note>(MessageTypeNumber.FirstUser);
});
SiloRole.Add(builder);
builder.Services.AddSingleton<Inbox>().AddHostedService(static services => services.GetRequiredService<Inbox>());
builder.Services.AddSingleton<Deaths>().AddHostedService(static services => services.GetRequiredService<Deaths>());
builder.Services.AddSingleton<TableWork>().AddHostedService(static services => services.GetRequiredService<TableWork>());

var app = builder.Build();
app.MapHealthChecks("/health");
app.MapHealthChecks("/ready", new() { Predicate = static check => check.Tags.Contains("ready") });
app.MapHealthChecks("/live", new() { Predicate = static check => check.Tags.Contains("live") });
app.MapGet("/status", NodeReport.ReadAsync);
app.MapPost("/send", async (string tag, string text, GossipNode node, CancellationToken cancellationToken) =>
{
    var sent = app.Services.GetService<IGrainFactory>() is { } grains
        ? await grains.GetGrain<ISenderGrain>(0).SendAsync(tag, text)
        : await node.Messages.SendAsync(Target.Tag(tag), new Note(text), new SendOptions { Delivery = Delivery.Reliable }, cancellationToken);
    return sent.Targets.Select(static target => new SendReport(target.Target.Id.ToString(), target.Outcome.ToString(), target.Error));
});
app.MapPost(On, static (TableWork work) => work.IsOn = true);
app.MapPost(Off, static async (TableWork work) =>
{
    work.IsOn = false;
    await work.Rest; // waits for the answer to the last operation
});
SiloRole.Map(app);
await app.RunAsync();
