using System.Security.Cryptography;
using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Configurations;
using DotNet.Testcontainers.Containers;
using DotNet.Testcontainers.Networks;
using Xunit;

namespace Shop.Tests;

/// <summary>The containers of compose.yaml, with the settings of gossip.env or redis.env.</summary>
internal sealed class ShopCluster(ShopImages images, string table) : IAsyncDisposable
{
    private const ushort HttpPort = 8080;
    private const string Loopback = "127.0.0.1";

    private readonly INetwork _network = new NetworkBuilder().Build();
    private readonly string _key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));
    private readonly Dictionary<string, IContainer> _containers = [];

    // The shop has no authentication, so its ports are published only on loopback.
    static ShopCluster() => TestcontainersSettings.DockerHostOverride = Loopback;

    public HttpClient Web { get; } = new();

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await _network.CreateAsync(cancellationToken);
        if (table == "redis")
        {
            var redis = new ContainerBuilder(ShopImages.Redis)
                .WithCommand("redis-server", "--protected-mode", "no")
                .WithWaitStrategy(Wait.ForUnixContainer().UntilMessageIsLogged("Ready to accept connections"));
            await Add("redis", redis).StartAsync(cancellationToken);
        }

        // They start together, because they wait for each other.
        var web = AddProgram("web", new ContainerBuilder(images.Web).WithEntrypoint("dotnet", "Shop.Web.dll"));
        IContainer[] programs = [AddSilo("ana", "catalog"), AddSilo("ben", "catalog,packing"), AddSilo("cy", "packing"), web];
        await Task.WhenAll(programs.Select(program => program.StartAsync(cancellationToken)));
        Web.BaseAddress = new UriBuilder("http", web.Hostname, web.GetMappedPublicPort(HttpPort)).Uri;
    }

    public Task KillAsync(string silo, CancellationToken cancellationToken) => _containers[silo].StopAsync(cancellationToken);

    public Task RestartAsync(string silo, CancellationToken cancellationToken) => _containers[silo].StartAsync(cancellationToken);

    public async ValueTask DisposeAsync()
    {
        Web.Dispose();
        await Task.WhenAll(_containers.Select(pair => RemoveAsync(pair.Key, pair.Value)));
        await _network.DisposeAsync();
    }

    private static async Task RemoveAsync(string name, IContainer container)
    {
        await using (container)
        {
            if (container.State != TestcontainersStates.Undefined)
            {
                var (output, errors) = await container.GetLogsAsync();
                TestContext.Current.TestOutputHelper?.WriteLine($"The log of {name}:\n{output}{errors}");
            }
        }
    }

    private IContainer AddSilo(string name, string tags) => AddProgram(name, new ContainerBuilder(images.Silo)
        .WithEntrypoint("dotnet", "Shop.Silo.dll")
        .WithCommand($"--Gossip:NodeId={name}", $"--Gossip:Tags={tags}")
        .WithCreateParameterModifier(container => container.StopSignal = "SIGKILL")); // makes a stop a crash

    private IContainer AddProgram(string name, ContainerBuilder builder) => Add(name, builder
        .WithEnvironment(ReadSettings())
        .WithEnvironment("Gossip__EncryptionKeys__0", _key)
        .WithPortBinding(HttpPort, assignRandomHostPort: true)
        .WithCreateParameterModifier(container => container.HostConfig!.PortBindings!.Values.Single()[0].HostIP = Loopback)
        .WithWaitStrategy(Wait.ForUnixContainer().UntilHttpRequestIsSucceeded(request => request.ForPort(HttpPort).ForPath("/ready")
            .ForResponseMessageMatching(async response => await response.Content.ReadAsStringAsync() == "Healthy"))));

    private IContainer Add(string name, ContainerBuilder builder) => _containers[name] = builder.WithNetwork(_network).WithNetworkAliases(name).Build();

    private Dictionary<string, string> ReadSettings() => File.ReadLines(Path.Combine(ShopImages.SolutionFolder, $"{table}.env"))
        .Where(line => line.Length > 0 && !line.StartsWith('#'))
        .Select(line => line.Split('=', 2))
        .ToDictionary(pair => pair[0], pair => pair[1]);
}
