// Three Orleans silos in three processes, without a database. They find each other, share metadata, and route a message by tag.
// Then the silo of a grain is killed, and the grain answers again.
//
//   dotnet run --project samples/Quickstart
//
// ShopSilo.cs has the host, and Shop.cs the grain and its message. This process is the silo ana, and starts itself again as ben and cy.

using System.Diagnostics;
using Gossip;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quickstart;

if (args is ["ben" or "cy", .. var settings])
{
    await ShopSilo.StartAsync(settings);
    await Copies.WaitForStopAsync();
    return 0; // the sample is over, so no silo is left to hand grains to
}

if (args.Length > 0)
{
    await Console.Error.WriteLineAsync("Usage: Quickstart\nFor nodes with a prompt: dotnet run --project samples/Tour -- --interactive");
    return args is ["--help" or "-h"] ? 0 : 2;
}

Console.WriteLine("Starting three silos with their tags: ana (web), ben (web, shop) and cy (shop).");
var addresses = Array.ConvertAll(FreePorts.Find(3), static port => $"127.0.0.1:{port}");
await using var others = new Copies();
others.Start("ben", Settings("ben", "web,shop", addresses[1]));
others.Start("cy", Settings("cy", "shop", addresses[2]));
using var ana = await ShopSilo.StartAsync(Settings("ana", "web", addresses[0]));
var node = ana.Services.GetRequiredService<GossipNode>();
var orleans = ana.Services.GetRequiredService<IClusterMembershipService>();
var tea = ana.Services.GetRequiredService<IGrainFactory>().GetGrain<IProductGrain>("tea");
var checklist = new Checklist();
using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
using var interrupt = ana.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping.Register(deadline.Cancel);
try
{
    // With three voters, the membership table survives the loss of any one.
    await UntilAsync(async () => CountActiveSilos() == 3 && (await node.GetTableStatusAsync()).Voters.Length == 3);
    checklist.Check("discover", true, "Orleans has three active silos, and they keep its membership table themselves");

    var view = await node.WaitForViewAsync(static view => view.Present.Count(static silo => silo.Metadata.ContainsKey("process")) == 3, deadline.Token);
    checklist.Check("metadata", true, string.Join(", ", view.Present.Select(static silo => $"{silo.Name} is process {silo.Metadata["process"]}").Order()));

    var home = await FindGrainAsync();
    var sent = await tea.SetPriceAsync(3);
    var receivers = string.Join(" and ", sent.Targets.Select(static result => result.Target.Id.DisplayName).Order());
    checklist.Check("route", receivers == "ana and ben", $"a grain on {home} sent to the tag web, which reached {receivers}");

    var clock = Stopwatch.StartNew();
    others.Kill(home);
    await UntilAsync(() => Task.FromResult(CountActiveSilos() == 2));
    var next = await FindGrainAsync();
    checklist.Check("kill", next != home, $"{home} was killed, and {clock.Elapsed.TotalSeconds:0.0} s later its grain answers on {next}");
}
catch (OperationCanceledException)
{
    checklist.Check("finish", false, "the run was interrupted, or took too long");
}

await ana.StopAsync();
return checklist.Conclude();

// On one machine, silos need no addresses or seeds. Here they keep the sample apart from your own silos.
string[] Settings(string name, string tags, string address) =>
    [$"--Gossip:NodeId={name}", $"--Gossip:Tags={tags}", $"--Gossip:BindAddress={address}", $"--Gossip:Seeds={string.Join(',', addresses)}"];

int CountActiveSilos() => orleans.CurrentSnapshot.Members.Values.Count(static silo => silo.Status == SiloStatus.Active);

// With every clustering provider, a grain call can fail just after a silo has joined or died.
async Task<string> FindGrainAsync()
{
    while (true)
    {
        try
        {
            return await tea.GetSiloNameAsync();
        }
        catch (Exception e) when (e is OrleansException or TimeoutException)
        {
            await Task.Delay(100, deadline.Token);
        }
    }
}

async Task UntilAsync(Func<Task<bool>> condition)
{
    while (!await condition())
    {
        await Task.Delay(20, deadline.Token);
    }
}
