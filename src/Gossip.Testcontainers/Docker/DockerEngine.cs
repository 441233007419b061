using System.Collections.Concurrent;
using System.Globalization;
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
    private const string LastRunLines = "5000";

    private readonly ConcurrentStack<IAsyncDisposable> _resources = new();
    private readonly string _cluster;
    private readonly bool _isOnLoopback;

    public DockerEngine(string cluster, Action<string>? writeLog)
    {
        var endpoint = TestcontainersSettings.OS.DockerEndpointAuthConfig ?? throw new SiloClusterException(
            "No Docker engine responds. Start Docker, or set DOCKER_HOST, and check that this user may use its socket. "
            + "If Docker is older than version 25, set DOCKER_API_VERSION to the API version that `docker version` shows for the server.");
        _cluster = cluster;
        _isOnLoopback = TestcontainersSettings.DockerHostOverride is { Length: > 0 } host
            ? host is "localhost" or "127.0.0.1"
            : endpoint.Endpoint.Scheme is "unix" or "npipe" && !File.Exists("/.dockerenv");
        Api = endpoint.GetDockerClientBuilder().Build();
        Logs = new LogRelay(Api, writeLog);
        Network = Own(new NetworkBuilder().WithName(cluster).WithLabel(Label, cluster).WithLogger(NullLogger.Instance).Build());
    }

    public DockerClient Api { get; }

    public INetwork Network { get; }

    public LogRelay Logs { get; }

    public static string NewName() => $"gossip-{RandomNumberGenerator.GetHexString(NameDigits, lowercase: true)}";

    public static Dictionary<string, IDictionary<string, bool>> WithLabel(string name, string value) =>
        new(StringComparer.Ordinal) { ["label"] = new Dictionary<string, bool>(StringComparer.Ordinal) { [$"{name}={value}"] = true } };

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

    public ContainerFiles FilesOf(string container) => new(Api, container);

    /// <summary>Looks for a program in an image, without running anything.</summary>
    public async Task<bool> HasProgramAsync(string image, string program, CancellationToken cancellationToken)
    {
        var labels = new Dictionary<string, string>(StringComparer.Ordinal) { [Label] = _cluster };
        var parameters = new CreateContainerParameters { Image = image, Labels = labels, Entrypoint = [program] };
        var created = await Api.Containers.CreateContainerAsync(parameters, CancellationToken.None).ConfigureAwait(false);
        try
        {
            var container = await Api.Containers.InspectContainerAsync(created.ID, cancellationToken).ConfigureAwait(false);
            return await FilesOf(created.ID).FindProgramAsync(program, container.Config!, cancellationToken).ConfigureAwait(false) is not null;
        }
        finally
        {
            await RemoveAsync(created.ID).ConfigureAwait(false);
        }
    }

    public async Task<string> ReadLogTailAsync(string container)
    {
        var (output, errors) = await ReadLogAsync(container, new() { ShowStdout = true, ShowStderr = true, Tail = LogLines }).ConfigureAwait(false);
        return output + errors;
    }

    /// <summary>Reads the end of a container's latest run. It is long enough for an exception with several stack traces.</summary>
    public Task<(string Output, string Errors)> ReadLastRunAsync(string container, State state)
    {
        var start = DateTimeOffset.Parse(state.StartedAt, CultureInfo.InvariantCulture);
        var since = (start.ToUnixTimeMilliseconds() / (decimal)TimeSpan.MillisecondsPerSecond).ToString("F3", CultureInfo.InvariantCulture);
        return ReadLogAsync(container, new() { ShowStdout = true, ShowStderr = true, Since = since, Tail = LastRunLines });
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

    public async Task RemoveAsync(string container)
    {
        // Podman's forced removal only sends SIGTERM, and waits. The kill fails if the container does not run.
        await Api.Containers.KillContainerAsync(container, new()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Api.Containers.RemoveContainerAsync(container, new() { Force = true, RemoveVolumes = true }).ConfigureAwait(false);
    }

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

        await Logs.CloseAsync().ConfigureAwait(false);
        await Task.WhenAll(removals).ConfigureAwait(false);
    }

    private async Task<(string Output, string Errors)> ReadLogAsync(string container, ContainerLogsParameters parameters)
    {
        try
        {
            using var log = await Api.Containers.GetContainerLogsAsync(container, parameters).ConfigureAwait(false);
            return await log.ReadOutputToEndAsync(CancellationToken.None).ConfigureAwait(false);
        }
        catch (DockerApiException e)
        {
            return ($"The engine has no log of this container. {e.Message}", ""); // as with the log driver `none`
        }
    }

    private Task<IList<ContainerListResponse>> ListAsync() => Api.Containers.ListContainersAsync(new() { All = true, Filters = WithLabel(Label, _cluster) });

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
