using System.Collections.Concurrent;
using System.Formats.Tar;
using System.Net;
using System.Security.Cryptography;
using Docker.DotNet;
using Docker.DotNet.Models;
using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Configurations;
using DotNet.Testcontainers.Networks;
using DotNet.Testcontainers.Volumes;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Testcontainers;

/// <summary>Owns what one cluster creates in the engine, and makes the calls that Testcontainers lacks.</summary>
internal sealed class DockerEngine : IAsyncDisposable
{
    private const string Label = "orleans.gossip.cluster";
    private const int NameDigits = 12;
    private const string LogLines = "80";

    private readonly ConcurrentStack<IAsyncDisposable> _resources = new();
    private readonly string _cluster;
    private readonly bool _isOnLoopback;

    public DockerEngine(string cluster)
    {
        var endpoint = TestcontainersSettings.OS.DockerEndpointAuthConfig ?? throw new SiloClusterException(
            "No Docker engine responds. Start Docker, or set DOCKER_HOST, and check that this user may use its socket. "
            + "If Docker is older than version 25, set DOCKER_API_VERSION to the API version that `docker version` shows for the server.");
        _cluster = cluster;
        _isOnLoopback = TestcontainersSettings.DockerHostOverride is { Length: > 0 } host
            ? host is "localhost" or "127.0.0.1"
            : endpoint.Endpoint.Scheme is "unix" or "npipe" && !File.Exists("/.dockerenv");
        Api = endpoint.GetDockerClientBuilder().Build();
        Network = Own(new NetworkBuilder().WithName(cluster).WithLabel(Label, cluster).WithLogger(NullLogger.Instance).Build());
    }

    public DockerClient Api { get; }

    public INetwork Network { get; }

    public static string NewName() => $"gossip-{RandomNumberGenerator.GetHexString(NameDigits, lowercase: true)}";

    public T Own<T>(T resource)
        where T : IAsyncDisposable
    {
        _resources.Push(resource);
        return resource;
    }

    public IVolume NewVolume(string name) =>
        Own(new VolumeBuilder().WithName($"{_cluster}-{name}").WithLabel(Label, _cluster).WithLogger(NullLogger.Instance).Build());

    public ContainerBuilder NewContainer(string name, string image) => new ContainerBuilder(image)
        .WithName($"{_cluster}-{name}")
        .WithHostname(name)
        .WithLabel(Label, _cluster)
        .WithLogger(NullLogger.Instance)
        .WithNetwork(Network)
        .WithNetworkAliases(name)
        .WithCreateParameterModifier(KeepPortsLocal);

    /// <summary>Writes a file or folder into a container, which need not run.</summary>
    public async Task ExtractAsync(string container, string folder, TarEntry entry, CancellationToken cancellationToken)
    {
        using var archive = new MemoryStream();
        var writer = new TarWriter(archive, leaveOpen: true);
        await writer.WriteEntryAsync(entry, cancellationToken).ConfigureAwait(false);
        await writer.DisposeAsync().ConfigureAwait(false);
        archive.Position = 0;
        await Api.Containers.ExtractArchiveToContainerAsync(container, new() { Path = folder }, archive, cancellationToken).ConfigureAwait(false);
    }

    public async Task<string> ReadLogTailAsync(string container)
    {
        var tail = new ContainerLogsParameters { ShowStdout = true, ShowStderr = true, Tail = LogLines };
        using var log = await Api.Containers.GetContainerLogsAsync(container, tail).ConfigureAwait(false);
        var (output, errors) = await log.ReadOutputToEndAsync(CancellationToken.None).ConfigureAwait(false);
        return output + errors;
    }

    /// <summary>Describes each container with its state and its last log lines.</summary>
    public async Task<string> DescribeAsync()
    {
        List<string> parts = [];
        foreach (var container in await ListAsync().ConfigureAwait(false))
        {
            var name = container.Names[0].Replace($"/{_cluster}-", "", StringComparison.Ordinal);
            var log = await ReadLogTailAsync(container.ID).ConfigureAwait(false);
            parts.Add($"\n\n--- {name}: {container.Status}\n{log.TrimEnd()}");
        }

        return string.Concat(parts.Order(StringComparer.Ordinal));
    }

    public Task RemoveAsync(string container) => Api.Containers.RemoveContainerAsync(container, new() { Force = true, RemoveVolumes = true });

    /// <summary>Containers go by their label, because Testcontainers does not know the id of one whose creation was cancelled.</summary>
    public async ValueTask DisposeAsync()
    {
        using var api = Api;
        var containers = await ListAsync().ConfigureAwait(false);
        List<Task> removals = [Task.WhenAll(containers.Select(container => RemoveAsync(container.ID)))];
        while (_resources.TryPop(out var resource))
        {
            await removals[^1].ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // a failure must not keep the rest
            removals.Add(resource.DisposeAsync().AsTask());
        }

        await Task.WhenAll(removals).ConfigureAwait(false);
    }

    private Task<IList<ContainerListResponse>> ListAsync()
    {
        var label = new Dictionary<string, bool>(StringComparer.Ordinal) { [$"{Label}={_cluster}"] = true };
        var filters = new Dictionary<string, IDictionary<string, bool>>(StringComparer.Ordinal) { ["label"] = label };
        return Api.Containers.ListContainersAsync(new() { All = true, Filters = filters });
    }

    /// <summary>A gateway has no authentication, so other machines reach it only if the test itself needs that.</summary>
    private void KeepPortsLocal(CreateContainerParameters container)
    {
        if (_isOnLoopback && container.HostConfig?.PortBindings is { } ports)
        {
            foreach (var binding in ports.Values.SelectMany(static bindings => bindings))
            {
                binding.HostIP = IPAddress.Loopback.ToString();
            }
        }
    }
}
