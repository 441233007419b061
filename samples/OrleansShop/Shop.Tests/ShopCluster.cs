using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Containers;
using Gossip.Testcontainers;
using Xunit;

namespace Shop.Tests;

/// <summary>The silos and the web client of compose.yaml, built from their projects.</summary>
/// <param name="table">The setting <c>Shop:Table</c>.</param>
internal sealed class ShopCluster(string table) : IAsyncDisposable
{
    private const ushort HttpPort = 8080;

    /// <summary>Without the variable, the SDK chooses the base image.</summary>
    private static readonly string? Runtime = Environment.GetEnvironmentVariable("ASPNET_RUNTIME");

    private IContainer? _web;

    public SiloCluster Silos => field ??= DescribeSilos().Build();

    public HttpClient Web { get; } = new();

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        if (table == "Redis")
        {
            await Silos.AddContainerAsync("redis", Environment.GetEnvironmentVariable("REDIS_IMAGE") ?? "redis:7", ConfigureRedis, cancellationToken);
        }

        var webImage = await Silos.BuildImageAsync("../Shop.Web", Runtime, cancellationToken);
        await Silos.StartAsync(cancellationToken);
        _web = await Silos.AddContainerAsync("web", webImage, ConfigureWeb, cancellationToken);
        Web.BaseAddress = new UriBuilder("http", _web.Hostname, _web.GetMappedPublicPort(HttpPort)).Uri;
    }

    public async ValueTask DisposeAsync()
    {
        Web.Dispose();
        await using var silos = Silos;
        if (_web is not null)
        {
            await PrintLogAsync("web", _web);
            await Task.WhenAll(silos.Silos.Select(silo => PrintLogAsync(silo.Name, silo.Container)));
        }
    }

    private static async Task PrintLogAsync(string name, IContainer container)
    {
        var (output, errors) = await container.GetLogsAsync();
        TestContext.Current.TestOutputHelper?.WriteLine($"The log of {name}:\n{output}{errors}");
    }

    private static ContainerBuilder ConfigureRedis(ContainerBuilder container) => container
        .WithCommand("redis-server", "--protected-mode", "no")
        .WithWaitStrategy(Wait.ForUnixContainer().UntilMessageIsLogged("Ready to accept connections"));

    private SiloClusterBuilder DescribeSilos()
    {
        var silos = SiloClusterBuilder.FromProject("../Shop.Silo", Runtime)
            .WithSilo("ana", tags: ["catalog"])
            .WithSilo("ben", tags: ["catalog", "packing"])
            .WithSilo("cy", tags: ["packing"])
            .ConfigureContainers(ChooseTable)
            .FailOnCrash();
        return table == "Redis" ? silos.WithExternalMembershipTable() : silos;
    }

    private ContainerBuilder ConfigureWeb(ContainerBuilder container) => ChooseTable(container)
        .WithEnvironment("Urls", $"http://+:{HttpPort}")
        .WithPortBinding(HttpPort, assignRandomHostPort: true)
        .WithWaitStrategy(Wait.ForUnixContainer().UntilHttpRequestIsSucceeded(request => request.ForPort(HttpPort).ForPath("/ready")
            .ForResponseMessageMatching(async response => await response.Content.ReadAsStringAsync() == "Healthy")));

    private ContainerBuilder ChooseTable(ContainerBuilder container) => container
        .WithEnvironment("Shop__Table", table)
        .WithEnvironment("ConnectionStrings__Redis", "redis:6379");
}
