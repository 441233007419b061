// The application on which the manual's procedures are followed: ROLE, and then the calls of its setup. Its settings are in appsettings.json.
using Gossip.Procedures.App;
using Microsoft.Extensions.Hosting;

using var host = Setup.Build(Enum.Parse<ShopRole>(args[0]), [.. args[1..].Select(Enum.Parse<Call>)]);
await host.StartAsync();
Console.WriteLine(ShopProtocol.Started);
new Thread(new Verbs(host.Services).Serve) { IsBackground = true }.Start();
await host.WaitForShutdownAsync();
