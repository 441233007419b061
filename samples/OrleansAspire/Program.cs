// Three silos and a client, started and configured by .NET Aspire. All four run the program in the folder Hello, and need no
// database. The sample ends when the client has called a grain.
//
//   dotnet run --project samples/OrleansAspire

using Microsoft.Extensions.DependencyInjection;
using Samples;

const int Failure = 1;

var builder = DistributedApplication.CreateBuilder(new DistributedApplicationOptions { Args = args, DisableDashboard = true });
var address = $"127.0.0.1:{FreePorts.Find(1)[0]}";
var seeds = builder.AddConnectionString("seeds", ReferenceExpression.Create($"{address}")).WithOrleansProviderType("Gossip");
var orleans = builder.AddOrleans("cluster").WithClustering(seeds);

builder.AddProject<Projects.Hello>("seed").WithReference(orleans).WithEnvironment("Orleans__Clustering__BindAddress", address);
builder.AddProject<Projects.Hello>("silo").WithReference(orleans).WithReplicas(2);
var client = builder.AddProject<Projects.Hello>("client").WithArgs("--client").WithReference(orleans.AsClient())
    .WithEnvironment("Orleans__Clustering__BindAddress", "127.0.0.1:0");

await using var application = builder.Build();
await application.StartAsync();
var end = await application.ResourceNotifications.WaitForResourceAsync("client", static change => KnownResourceStates.TerminalStates.Contains(change.Snapshot.State?.Text));
await foreach (var lines in application.Services.GetRequiredService<ResourceLoggerService>().GetAllAsync(client.Resource))
{
    foreach (var line in lines.Where(static line => line.Content.Contains("Hello", StringComparison.Ordinal)))
    {
        Console.WriteLine($"The client received: {line.Content}");
    }
}

await application.StopAsync();
return end.Snapshot.ExitCode ?? Failure;
