using System.Net.Sockets;
using Docker.DotNet;
using DotNet.Testcontainers.Containers;
using Gossip.Containers.Tests.Engine;
using Gossip.Containers.Tests.Images;
using Gossip.Tests;
using Xunit;

[assembly: AssemblyFixture(typeof(NodeImage))]

namespace Gossip.Containers.Tests.Images;

/// <summary>
/// The image of Gossip.NodeProgram, built once for all tests of a run from the compiled program. Disposal removes everything that the run created.
/// </summary>
public sealed class NodeImage : IAsyncLifetime
{
    internal const string Name = "gossip-node";

    private const string MachineName = "gossip-machine";

    private static readonly string Run = $"{Guid.NewGuid():N}"[..8];

    /// <summary>The name of this run's <see cref="MachineImage"/>.</summary>
    internal static string Machine => $"{MachineName}:{Run}";

    /// <summary>The name of this run's image of the program.</summary>
    internal static string FullName => $"{Name}:{Run}";

    /// <summary>Why nothing can be tried here; null when it can.</summary>
    public string? Obstacle { get; private set; }

    /// <summary>The engine, when there is no obstacle.</summary>
    internal ContainerEngine Engine { get; private set; } = null!;

    /// <summary>Prefixes all names.</summary>
    internal string Prefix { get; } = $"gossip-{Run}";

    /// <summary>The folder of the program's project.</summary>
    private static string Project => Path.Combine(Here.Parent!.Parent!.Parent!.Parent!.Parent!.FullName, "test", "Programs", "Gossip.NodeProgram");

    /// <summary>The compiled node, from the output of these tests.</summary>
    private static string Program => Path.Combine(Project, "bin", Here.Parent!.Name, Here.Name);

    /// <summary>test/Gossip.Containers.Tests/bin/(configuration)/(framework).</summary>
    private static DirectoryInfo Here => new(AppContext.BaseDirectory.TrimEnd(Path.DirectorySeparatorChar));

    /// <inheritdoc/>
    public async ValueTask InitializeAsync()
    {
        if (!LongAttribute.IsWanted)
        {
            Obstacle = "only long tests need them";
            return;
        }

        if (!OperatingSystem.IsLinux())
        {
            Obstacle =
                "the tests look into containers through sockets in their folders and through their network namespaces, which needs an engine on the same Linux";
            return;
        }

        try
        {
            Engine = await ContainerEngine.ConnectAsync(Run);
        }
        catch (Exception e) when (e is HttpRequestException or IOException or SocketException or TimeoutException or DockerApiException)
        {
            Obstacle = $"no engine answers ({e.Message.TrimEnd('.')}); start Docker, or name its address in DOCKER_HOST";
            return;
        }

        await MachineImage.BuildAsync(Engine, MachineName, BaseImage.AspNet, CancellationToken.None);
        Obstacle = await TryOutAsync();
        if (Obstacle is not null)
        {
            await Engine.RemoveAllAsync(CancellationToken.None);
            return;
        }

        await Engine.Image(Name)
            .WithDockerfileDirectory(Project).WithDockerfile("Dockerfile").WithTarget("compiled").WithContextDirectory(Program)
            .WithBuildArgument("ASPNET_RUNTIME", Machine)
            .Build().CreateAsync(CancellationToken.None);
    }

    /// <summary>Gets the name of an image that <see cref="BuildBaseImagesAsync"/> builds.</summary>
    internal static string NameOf(BaseImage kind) => $"{RepositoryOf(kind)}:{Run}";

    /// <summary>Builds the smaller base images, which most tests do not need.</summary>
    internal async Task BuildBaseImagesAsync(CancellationToken cancellationToken)
    {
        await MachineImage.BuildAsync(Engine, RepositoryOf(BaseImage.Runtime), BaseImage.Runtime, cancellationToken);
        await MachineImage.BuildAsync(Engine, RepositoryOf(BaseImage.Libraries), BaseImage.Libraries, cancellationToken);
    }

    private static string RepositoryOf(BaseImage kind) => kind == BaseImage.Runtime ? "gossip-runtime" : "gossip-libraries";

    /// <summary>An engine may answer, and have no right to make networks or to run anything. Then it is as good as none.</summary>
    private async Task<string?> TryOutAsync()
    {
        try
        {
            var container = Engine.Container(MachineName).WithNetwork(Engine.Network(Prefix)).WithEntrypoint("dotnet").WithCommand("--list-runtimes").Build();
            await container.StartAsync(CancellationToken.None);
            return await container.GetExitCodeAsync(CancellationToken.None) == 0
                ? null
                : $"the engine answers, but runs no container: {await container.GetLogsAsync()}";
        }
        catch (Exception e) when (e is DockerApiException or ContainerNotRunningException)
        {
            return $"the engine answers, but runs no container: {e.Message}";
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (Obstacle is null)
        {
            await Engine.RemoveAllAsync(CancellationToken.None);
        }

        Engine?.Dispose();
    }
}
