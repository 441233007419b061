using DotNet.Testcontainers.Containers;
using Gossip.Containers.Tests.Images;
using Gossip.Testcontainers;
using Gossip.Tests;
using Node;
using Xunit;

namespace Gossip.Containers.Tests.Silos;

/// <summary>Gossip.NodeProgram as a silo. Its HTTP routes make one chosen silo call a grain or send a message.</summary>
internal static class SiloProgram
{
    private const int HttpPort = 8080;

    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(10);
    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false, PooledConnectionLifetime = TimeSpan.Zero });

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Describes ana and cy with the tag "even", and ben with "odd".</summary>
    public static SiloClusterBuilder ThreeSilos(this NodeImage image)
    {
        Skipping.Unless(image.Obstacle is null, $"Containers cannot be run here: {image.Obstacle}");
        return new SiloClusterBuilder(NodeImage.FullName)
            .WithSilo("ana", ["even"], static container => container.WithEnvironment("Gossip__Metadata__name", "ana"))
            .WithSilo("ben", ["odd"], static container => container.WithEnvironment("Gossip__Metadata__name", "ben"))
            .WithSilo("cy", ["even"], static container => container.WithEnvironment("Gossip__Metadata__name", "cy"))
            .WithTimeout(TimeSpan.FromMinutes(2))
            .FailOnCrash()
            .ConfigureContainers(static container => container
                .WithEnvironment("Silo", "true")
                .WithEnvironment("Logging__LogLevel__Microsoft.AspNetCore", "Warning")
                .WithPortBinding(HttpPort, assignRandomHostPort: true));
    }

    public static async Task<NodeReport> ReportAsync(this SiloContainer silo) => (await Http.GetFromJsonAsync<NodeReport>(Route(silo, "status"), Token))!;

    /// <summary>Gets the activation that has answered, or null if the call has failed.</summary>
    public static async Task<string?> TryCallAsync(this SiloContainer silo, long key)
    {
        try
        {
            using var answer = await PostAsync(silo, $"call?key={key}").WaitAsync(CallTimeout, Token);
            return (await answer.Content.ReadFromJsonAsync<CallReport>(Token))!.Activation;
        }
        catch (Exception e) when (e is HttpRequestException or TimeoutException)
        {
            return null;
        }
    }

    public static async Task<SendReport[]> SendAsync(this SiloContainer silo, string tag, string text)
    {
        using var answer = await PostAsync(silo, $"send?tag={tag}&text={text}");
        return (await answer.Content.ReadFromJsonAsync<SendReport[]>(Token))!;
    }

    /// <summary>Has a grain register a reminder. Each tick adds the name to what its silo has received.</summary>
    public static async Task RemindAsync(this SiloContainer silo, string name)
    {
        using var answer = await PostAsync(silo, $"remind?name={name}");
    }

    public static SiloContainer[] Running(this SiloCluster cluster) =>
        [.. cluster.Silos.Where(static silo => silo.Container.State == TestcontainersStates.Running)];

    private static async Task<HttpResponseMessage> PostAsync(SiloContainer silo, string path) =>
        (await Http.PostAsync(Route(silo, path), null, Token)).EnsureSuccessStatusCode();

    private static Uri Route(SiloContainer silo, string path) => new($"http://{silo.Container.Hostname}:{silo.Container.GetMappedPublicPort(HttpPort)}/{path}");
}
