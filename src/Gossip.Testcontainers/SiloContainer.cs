using System.Diagnostics.CodeAnalysis;
using System.Formats.Tar;
using System.Net;
using Docker.DotNet.Models;
using DotNet.Testcontainers.Containers;
using DotNet.Testcontainers.Volumes;

namespace Gossip.Testcontainers;

/// <summary>One silo of a <see cref="SiloCluster"/>. After a change, <see cref="SiloCluster.WaitUntilSettledAsync"/> waits for the cluster to react.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The token source has no timer.")]
public sealed class SiloContainer
{
    private const UnixFileMode AllMayWrite = (UnixFileMode)0b111_111_111;

    /// <summary>A host gives its services 30 s, and the node takes up to 10 s more. Docker's default would interrupt that.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(45);

    private readonly SiloCluster _cluster;
    private readonly SiloSettings _settings;
    private readonly IVolume? _volume;
    private volatile CancellationTokenSource _isolation = new();
    private volatile Phase _phase;
    private IContainer? _container;

    internal SiloContainer(SiloCluster cluster, SiloSettings settings)
    {
        _cluster = cluster;
        _settings = settings;
        _volume = cluster.Settings.HasDataDirectories ? cluster.Engine.NewVolume(settings.Name) : null;
    }

    private enum Phase
    {
        Stopped,
        Starting,
        Settled,
    }

    /// <summary>The name of the silo, of its gossip node and of its host.</summary>
    public string Name => _settings.Name;

    /// <summary>The silo's container, for its logs, files and published ports. Those ports change at each start.</summary>
    /// <exception cref="InvalidOperationException">The cluster was not started.</exception>
    public IContainer Container => _container ?? throw SiloCluster.NotStarted();

    /// <summary>The latest address in the containers' network. The engine gives that of a stopped container to the next one.</summary>
    internal IPAddress? Address { get; private set; }

    /// <summary>Fires when a partition isolates the silo, and closes the client's connections to it.</summary>
    internal CancellationToken Isolation => _isolation.Token;

    internal bool IsReachable => _phase != Phase.Stopped && !_isolation.IsCancellationRequested;

    internal bool IsStarting => _phase == Phase.Starting;

    /// <summary>Kills the process with SIGKILL, as in a crash. Does nothing if it has already exited.</summary>
    public async Task KillAsync(CancellationToken cancellationToken = default)
    {
        var id = Container.Id;
        if (await GetStateAsync(cancellationToken).ConfigureAwait(false) is { Running: true })
        {
            await _cluster.Engine.Api.Containers.KillContainerAsync(id, new(), cancellationToken).ConfigureAwait(false);
        }

        await StopAsync(cancellationToken).ConfigureAwait(false); // updates the state that Testcontainers keeps
    }

    /// <summary>Shuts the silo down gracefully with SIGTERM, and waits until it has exited. After 45 s, it is killed.</summary>
    public Task StopAsync(CancellationToken cancellationToken = default) => Container.StopAsync(cancellationToken);

    /// <summary>Starts a silo that was killed or stopped, or has exited. It keeps its name and its files.</summary>
    /// <exception cref="InvalidOperationException">The network is partitioned.</exception>
    /// <exception cref="SiloClusterException">The container does not start.</exception>
    public Task StartAsync(CancellationToken cancellationToken = default)
    {
        _cluster.ThrowIfPartitioned();
        return _cluster.RunStepAsync($"start silo {Name}", Container.StartAsync, cancellationToken);
    }

    /// <summary>Freezes the silo, as a suspended machine would. By default, Orleans declares it dead after about a minute.</summary>
    public Task PauseAsync(CancellationToken cancellationToken = default) => Container.PauseAsync(cancellationToken);

    /// <summary>Resumes a paused silo. It exits if Orleans has declared it dead.</summary>
    public Task ResumeAsync(CancellationToken cancellationToken = default) => Container.UnpauseAsync(cancellationToken);

    /// <summary>Stops the silo gracefully, and starts a new container from an image. The silo keeps its name and its data directory.</summary>
    /// <inheritdoc cref="StartAsync" path="/exception"/>
    public async Task ReplaceAsync(string image, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(image);
        _cluster.ThrowIfPartitioned();
        await StopAsync(cancellationToken).ConfigureAwait(false);
        await Container.DisposeAsync().ConfigureAwait(false);
        await _cluster.RunStepAsync($"start silo {Name}", token => RunAsync(image, token), cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Gets the silo's name.</summary>
    public override string ToString() => Name;

    internal async Task RunAsync(string image, CancellationToken cancellationToken)
    {
        var builder = _cluster.Engine.NewContainer(Name, image)
            .WithNetworkAliases(ClusterSettings.SeedName)
            .WithEnvironment(_cluster.Settings.EnvironmentOf(_settings))
            .WithPortBinding(_cluster.Settings.GossipPort, assignRandomHostPort: true)
            .WithPortBinding(_cluster.Settings.GatewayPort, assignRandomHostPort: true)
            .WithCreateParameterModifier(static container => container.StopTimeout = StopTimeout);
        if (_volume is not null)
        {
            await _volume.CreateAsync(CancellationToken.None).ConfigureAwait(false); // a cancelled call could leave it behind
            builder = builder.WithVolumeMount(_volume, ClusterSettings.DataVolume);
        }

        builder = _cluster.Settings.ConfigureContainer(builder);
        builder = _settings.Configure?.Invoke(builder) ?? builder;
        _container = _cluster.Engine.Own(builder.Build());
        _container.Created += (_, _) => CreateDataFolder();
        _container.Started += (_, _) => OnStarted();
        _container.Stopped += (_, _) => _phase = Phase.Stopped;
        await _container.StartAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Asks the engine, because Testcontainers does not notice an exit. Returns null if the silo has no container.</summary>
    internal async Task<State?> GetStateAsync(CancellationToken cancellationToken)
    {
        if (_container is null or { State: TestcontainersStates.Undefined })
        {
            return null;
        }

        var container = await _cluster.Engine.Api.Containers.InspectContainerAsync(_container.Id, cancellationToken).ConfigureAwait(false);
        return container.State;
    }

    internal void OnSettled() => Interlocked.CompareExchange(ref _phase, Phase.Settled, Phase.Starting);

    internal void Isolate() => _isolation.Cancel();

    internal void Reconnect() => _isolation = new();

    private void OnStarted()
    {
        Address = IPAddress.Parse(Container.IpAddress);
        foreach (var exited in _cluster.Silos.Where(silo => Address.Equals(silo.Address)))
        {
            Interlocked.CompareExchange(ref exited._phase, Phase.Stopped, Phase.Settled);
        }

        _phase = Phase.Starting;
    }

    /// <summary>A new volume belongs to root, and the image may have another user. Testcontainers has no asynchronous hook before the start.</summary>
    private void CreateDataFolder()
    {
        if (_volume is not null)
        {
            var folder = new UstarTarEntry(TarEntryType.Directory, ClusterSettings.DataFolder) { Mode = AllMayWrite };
            _cluster.Engine.ExtractAsync(Container.Id, ClusterSettings.DataVolume, folder, CancellationToken.None).GetAwaiter().GetResult();
        }
    }
}
