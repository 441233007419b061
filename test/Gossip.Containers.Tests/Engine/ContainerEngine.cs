using System.IO.Pipelines;
using Docker.DotNet;
using Docker.DotNet.Models;
using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Configurations;
using DotNet.Testcontainers.Containers;
using DotNet.Testcontainers.Images;
using DotNet.Testcontainers.Networks;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Containers.Tests.Engine;

/// <summary>The container engine of this machine. Everything it creates has the label of the run, by which it is removed.</summary>
/// <remarks>
/// Testcontainers builds the image, and creates networks and containers. It cannot import an image, signal a container, disconnect and reconnect it,
/// limit its processor while it runs, or get its process id. Its clean-up needs an image that may not be available. For these tasks the client of
/// Testcontainers calls the engine directly.
/// </remarks>
internal sealed class ContainerEngine : IDisposable
{
    private const string LabelName = "gossip.test";
    private const double NanoProcessors = 1e9;

    private readonly string _run;
    private readonly DockerClient _client;

    private ContainerEngine(string run, DockerClient client)
    {
        (_run, _client) = (run, client);
        TestcontainersSettings.ResourceReaperEnabled = false;
    }

    /// <summary>Connects to the engine that the command <c>docker</c> finds, too.</summary>
    /// <param name="run">Names this run of the tests in labels.</param>
    /// <exception cref="Exception">None answers.</exception>
    public static async Task<ContainerEngine> ConnectAsync(string run)
    {
        var client = new DockerClientBuilder().Build();
        var version = await client.System.GetVersionAsync();

        // Testcontainers asks for version 1.44 of the engine's interface, which the engine of Debian 12 does not have.
        Environment.SetEnvironmentVariable("DOCKER_API_VERSION", version.APIVersion);
        return new ContainerEngine(run, client);
    }

    /// <summary>Makes an image of an archive of its files.</summary>
    /// <param name="name">The image's name.</param>
    /// <param name="environment">What each process in it has in its environment.</param>
    /// <param name="write">Writes the archive.</param>
    /// <param name="cancellationToken">Ends the import.</param>
    public async Task ImportAsync(
        string name, IReadOnlyDictionary<string, string> environment, Func<Stream, CancellationToken, Task> write, CancellationToken cancellationToken)
    {
        var pipe = new Pipe();
        var writing = WriteAsync();
        await using var archive = pipe.Reader.AsStream();
        var parameters = new ImagesCreateParameters
        {
            FromSrc = "-",
            Repo = name,
            Tag = _run,
            Changes = [.. environment.Select(static variable => $"ENV {variable.Key}={variable.Value}"), $"LABEL {LabelName}={_run}"],
        };
        await _client.Images.CreateImageAsync(parameters, archive, new AuthConfig(), new Progress<JSONMessage>(), cancellationToken);
        await writing;

        async Task WriteAsync()
        {
            Exception? error = null;
            try
            {
                await write(pipe.Writer.AsStream(leaveOpen: true), cancellationToken);
            }
            catch (Exception e)
            {
                error = e;
            }

            await pipe.Writer.CompleteAsync(error);
        }
    }

    /// <summary>Describes an image that is built of a recipe and a folder.</summary>
    public ImageFromDockerfileBuilder Image(string name) =>
        new ImageFromDockerfileBuilder().WithName($"{name}:{_run}").WithLabel(LabelName, _run).WithLogger(NullLogger.Instance);

    /// <summary>Describes a network.</summary>
    public INetwork Network(string name) => new NetworkBuilder().WithName(name).WithLabel(LabelName, _run).WithLogger(NullLogger.Instance).Build();

    /// <summary>Describes a container of an image of this run.</summary>
    public ContainerBuilder Container(string image) =>
        new ContainerBuilder($"{image}:{_run}").WithImagePullPolicy(PullPolicy.Never).WithLabel(LabelName, _run).WithLogger(NullLogger.Instance);

    /// <summary>Sends a signal, such as KILL, to the process of a container.</summary>
    public Task SignalAsync(IContainer container, string signal, CancellationToken cancellationToken) =>
        _client.Containers.KillContainerAsync(container.Id, new ContainerKillParameters { Signal = signal }, cancellationToken);

    /// <summary>Removes a container in any state.</summary>
    public Task RemoveAsync(IContainer container, CancellationToken cancellationToken) => RemoveAsync(container.Id, cancellationToken);

    /// <summary>Leaves a container a share of one processor from now on.</summary>
    public Task LimitProcessorAsync(IContainer container, double share, CancellationToken cancellationToken) =>
        _client.Containers.UpdateContainerAsync(container.Id, new ContainerUpdateParameters { NanoCPUs = (long)(share * NanoProcessors) }, cancellationToken);

    /// <summary>Finds the number of a container's first process on this machine.</summary>
    public async Task<int> FindProcessAsync(IContainer container, CancellationToken cancellationToken) =>
        (int)(await _client.Containers.InspectContainerAsync(container.Id, cancellationToken)).State!.Pid;

    /// <summary>Takes a container off a network.</summary>
    public Task DisconnectAsync(string network, IContainer container, CancellationToken cancellationToken) =>
        _client.Networks.DisconnectNetworkAsync(network, new NetworkDisconnectParameters { Container = container.Id }, cancellationToken);

    /// <summary>Connects a container to a network, where it has these names.</summary>
    public Task ConnectAsync(string network, IContainer container, IReadOnlyList<string> aliases, CancellationToken cancellationToken) =>
        _client.Networks.ConnectNetworkAsync(
            network,
            new NetworkConnectParameters { Container = container.Id, EndpointConfig = new EndpointSettings { Aliases = [.. aliases] } },
            cancellationToken);

    /// <summary>Removes everything with the label of the run.</summary>
    public async Task RemoveAllAsync(CancellationToken cancellationToken)
    {
        var label = new Dictionary<string, IDictionary<string, bool>>(StringComparer.Ordinal)
        {
            ["label"] = new Dictionary<string, bool>(StringComparer.Ordinal) { [$"{LabelName}={_run}"] = true },
        };
        foreach (var container in await _client.Containers.ListContainersAsync(new ContainersListParameters { All = true, Filters = label }, cancellationToken))
        {
            await RemoveAsync(container.ID, cancellationToken);
        }

        foreach (var network in await _client.Networks.ListNetworksAsync(new NetworksListParameters { Filters = label }, cancellationToken))
        {
            await _client.Networks.DeleteNetworkAsync(network.ID, cancellationToken);
        }

        // The newest images first, because an image with children cannot be removed.
        foreach (var image in (await _client.Images.ListImagesAsync(new ImagesListParameters { Filters = label }, cancellationToken)).OrderByDescending(
            static image => image.Created))
        {
            await _client.Images.DeleteImageAsync(image.ID, new ImageDeleteParameters { Force = true }, cancellationToken);
        }
    }

    public void Dispose() => _client.Dispose();

    private Task RemoveAsync(string id, CancellationToken cancellationToken) =>
        _client.Containers.RemoveContainerAsync(id, new ContainerRemoveParameters { Force = true, RemoveVolumes = true }, cancellationToken);
}
