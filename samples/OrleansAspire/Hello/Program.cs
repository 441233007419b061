// A silo, or with --client a client that calls a grain. The code never mentions the provider. Orleans finds it through the setting
// ProviderType = Gossip, which Aspire supplies, because the project references the provider's package.

using Hello;

var builder = Host.CreateApplicationBuilder();
if (args is not ["--client"])
{
    builder.UseOrleans();
    await builder.Build().RunAsync();
    return;
}

builder.UseOrleansClient();
using var host = builder.Build();
await host.StartAsync();
Console.WriteLine(await host.Services.GetRequiredService<IGrainFactory>().GetGrain<IHelloGrain>("first").SayHelloAsync("client"));
await host.StopAsync();
