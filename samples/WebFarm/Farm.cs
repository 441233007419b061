using System.Diagnostics;
using Gossip;
using Samples;
using Yarp.ReverseProxy.Configuration;

namespace WebFarm;

/// <summary>Plays the hosting: it runs the proxy, starts the instances as processes, and kills them on request.</summary>
internal static class Farm
{
    private const int Count = 3;

    public static async Task RunAsync()
    {
        var (ports, data) = (FreePorts.Find(Count + 1), Directory.CreateTempSubdirectory("web-farm-"));
        Environment.SetEnvironmentVariable("Gossip__EncryptionKeys__0", GossipKeys.Generate());
        string[] shared = ["--urls=http://127.0.0.1:0", "--Logging:LogLevel:Default=Error", $"--Gossip:Seeds={string.Join(',', ports.Select(Address))}"];

        await using var proxy = BuildProxy([.. shared, "--Gossip:NodeId=proxy", $"--Gossip:BindAddress={Address(ports[0])}"]);
        await proxy.StartAsync();
        var instances = Enumerable.Range(1, Count).ToDictionary(static number => $"{number}", Start);
        try
        {
            await WaitForInstancesAsync(proxy);
            Console.WriteLine($"Open {proxy.Urls.Single()} in two browsers, or in one with a private window.");
            Console.WriteLine("Enter 1, 2 or 3 to kill that instance, and again to start it. An empty line ends the farm.");
            while (await ReadLineAsync(proxy) is { } line && instances.TryGetValue(line, out var instance))
            {
                Console.WriteLine(instance.HasExited ? $"web-{line} starts." : $"web-{line} is killed.");
                instances[line] = instance.HasExited ? Start(int.Parse(line, provider: null)) : Kill(instance);
            }
        }
        finally
        {
            instances.Values.ToList().ForEach(static instance => Kill(instance).Dispose());
            data.Delete(recursive: true);
        }

        Process Start(int number) => Process.Start(new ProcessStartInfo(
            "dotnet",
            [
                typeof(Farm).Assembly.Location, Instance.Argument, .. shared, $"--Gossip:NodeId=web-{number}", $"--Gossip:BindAddress={Address(ports[number])}",
                "--Gossip:Tags=chat", $"--Gossip:Table:InitialNodes={Count}", $"--Gossip:Table:DataDirectory={Path.Combine(data.FullName, $"{number}")}",
            ])
        {
            RedirectStandardInput = true,
        })!;
    }

    /// <summary>The proxy is a member, too. <c>http://chat</c> means the members with that tag.</summary>
    private static WebApplication BuildProxy(string[] args)
    {
        var builder = WebApplication.CreateSlimBuilder(args);
        builder.Services.AddGossipServiceDiscovery();
        builder.Services.AddReverseProxy().AddServiceDiscoveryDestinationResolver().LoadFromMemory(
            [new RouteConfig { RouteId = "all", ClusterId = "chat", Match = new() { Path = "{**path}" } }],
            [
                new ClusterConfig
                {
                    ClusterId = "chat",
                    LoadBalancingPolicy = "RoundRobin",
                    Destinations = new Dictionary<string, DestinationConfig> { ["all"] = new() { Address = "http://chat" } },
                },
            ]);
        var proxy = builder.Build();
        proxy.MapReverseProxy();
        return proxy;
    }

    private static Task<ClusterView> WaitForInstancesAsync(WebApplication proxy) => proxy.Services.GetRequiredService<IGossipMembers>().WaitForViewAsync(
        static view => view.WithTag("chat").Count(static member => member.Metadata.ContainsKey("url.http")) == Count, proxy.Lifetime.ApplicationStopping);

    /// <summary>Returns null after Ctrl+C.</summary>
    private static async Task<string?> ReadLineAsync(WebApplication proxy)
    {
        var reading = Task.Run(Console.ReadLine);
        return await Task.WhenAny(reading, Task.Delay(Timeout.Infinite, proxy.Lifetime.ApplicationStopping)) == reading ? (await reading)?.Trim() : null;
    }

    private static Process Kill(Process instance)
    {
        instance.Kill();
        instance.WaitForExit();
        return instance;
    }

    private static string Address(int port) => $"127.0.0.1:{port}";
}
