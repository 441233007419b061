// A silo that keeps grain state and reminders, and a client that finds it by gossip and calls a grain. The arguments are three free ports.
using System.Diagnostics;
using System.Net;
using System.Text.RegularExpressions;
using Gossip;

var ports = args.Select(int.Parse).ToArray();
var gossipAddress = $"127.0.0.1:{ports[2]}";
Environment.SetEnvironmentVariable("Orleans__Clustering__EncryptionKeys__0", GossipKeys.Generate());

var siloBuilder = Host.CreateApplicationBuilder();
siloBuilder.UseOrleans(silo => silo
    .ConfigureEndpoints(IPAddress.Loopback, ports[0], ports[1])
    .UseGossipClustering(options => (options.BindAddress, options.Table!.DataDirectory) = (gossipAddress, Path.GetFullPath("data")))
    .UseGossipReminders()
    .AddGossipGrainStorage("Default"));
using var silo = siloBuilder.Build();
await silo.StartAsync();

var clientBuilder = Host.CreateApplicationBuilder();
clientBuilder.UseOrleansClient(client => client.UseGossipClustering(options =>
{
    options.BindAddress = "127.0.0.1:0";
    options.Seeds.Add(gossipAddress);
}));
using var client = clientBuilder.Build();
await client.StartAsync();

var greeter = client.Services.GetRequiredService<IGrainFactory>().GetGrain<IGreeter>("first");
var version = Regex.Match(FileVersionInfo.GetVersionInfo(typeof(Silo).Assembly.Location).ProductVersion!, @"^\d+\.\d+\.\d+").Value;
Console.WriteLine($"Orleans {version} says: {await greeter.GreetAsync("client")}");
await Greeter.Reminded.Task;
await client.StopAsync();
await silo.StopAsync();

public interface IGreeter : IGrainWithStringKey
{
    Task<string> GreetAsync(string name);
}

[GenerateSerializer]
public sealed class Visits
{
    [Id(0)]
    public int Count { get; set; }
}

public sealed class Greeter : Grain<Visits>, IGreeter, IRemindable
{
    public static TaskCompletionSource Reminded { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public async Task<string> GreetAsync(string name)
    {
        State.Count++;
        await WriteStateAsync();
        await this.RegisterOrUpdateReminder($"visit {State.Count}", TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));
        return $"hello, {name}; visits: {State.Count}, reminders: {(await this.GetReminders()).Count}";
    }

    public Task ReceiveReminder(string reminderName, TickStatus status) => Task.FromResult(Reminded.TrySetResult());
}
