using System.Net;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using DotNet.Testcontainers.Builders;

namespace Gossip.Testcontainers;

/// <summary>
/// Describes a cluster of Orleans silos in Linux containers. The silos call <c>UseGossipClustering()</c>, and get their key, seeds and ids as
/// environment variables. Each method returns a new builder, so tests can share one.
/// </summary>
public sealed class SiloClusterBuilder
{
    private const int KeyBytes = 32;

    private readonly ClusterSettings _settings;

    /// <summary>Creates a builder for silos that run an image.</summary>
    /// <param name="image">The name of the image, such as <c>shop:1.4</c>.</param>
    public SiloClusterBuilder(string image)
        : this(new ClusterSettings(new SiloImage(image)))
    {
    }

    private SiloClusterBuilder(ClusterSettings settings) => _settings = settings;

    /// <summary>Creates a builder whose cluster builds its image with <c>dotnet publish</c> when it starts. The project needs no Dockerfile.</summary>
    /// <remarks>
    /// The image has the project's container settings, such as <c>ContainerUser</c>. Without that one, it keeps the base image's user, which is usually root.
    /// An unchanged project is published once in a test process.
    /// </remarks>
    /// <param name="project">The project file or its folder. A relative path is tried from the test's output folder and each folder above it.</param>
    /// <param name="baseImage">The base image. Default: the project's <c>ContainerBaseImage</c>, or the one that the SDK chooses.</param>
    /// <exception cref="FileNotFoundException">The path leads to no project.</exception>
    public static SiloClusterBuilder FromProject(string project, string? baseImage = null) =>
        new(new ClusterSettings(SiloImage.FromProject(project, baseImage)));

    /// <summary>Adds a silo.</summary>
    /// <param name="name">The name of the silo, of its gossip node and of its host.</param>
    /// <param name="tags">The silo's tags, in place of those in its configuration.</param>
    /// <param name="configure">Changes this silo's container, after <see cref="ConfigureContainers"/>.</param>
    /// <exception cref="ArgumentException">The name is not a host name, or is already used.</exception>
    public SiloClusterBuilder WithSilo(string name, IEnumerable<string>? tags = null, Func<ContainerBuilder, ContainerBuilder>? configure = null) =>
        WithSilo(name, _settings.Image, tags, configure);

    /// <summary>Adds a silo of another program.</summary>
    /// <param name="name">The name of the silo, of its gossip node and of its host.</param>
    /// <param name="image">The program, such as <c>SiloImage.FromProject("../Match")</c>.</param>
    /// <param name="tags">The silo's tags, in place of those in its configuration.</param>
    /// <param name="configure">Changes this silo's container, after <see cref="ConfigureContainers"/>.</param>
    /// <exception cref="ArgumentException">The name is not a host name, or is already used.</exception>
    [OverloadResolutionPriority(-1)] // a second argument of null means no tags
    public SiloClusterBuilder WithSilo(
        string name, SiloImage image, IEnumerable<string>? tags = null, Func<ContainerBuilder, ContainerBuilder>? configure = null)
    {
        var silo = SiloSettings.Create(name, image, tags, configure, _settings.Silos.Select(static silo => silo.Name));
        return new(_settings with { Silos = _settings.Silos.Add(silo) });
    }

    /// <summary>Chooses whether each silo gets a volume as its data directory, which outlasts restarts and updates. By default, it does.</summary>
    public SiloClusterBuilder WithDataDirectories(bool enabled = true) => new(_settings with { HasDataDirectories = enabled });

    /// <summary>
    /// Declares that the silos call <c>AddGossip()</c> alongside another clustering provider. They then get no seeds, voters or data directories.
    /// Start the database first, with <see cref="SiloCluster.AddContainerAsync"/>.
    /// </summary>
    public SiloClusterBuilder WithExternalMembershipTable() => new(_settings with { HasExternalTable = true, HasDataDirectories = false });

    /// <summary>Names the ports of silos that set them in code. The defaults are 11511 and 30000.</summary>
    public SiloClusterBuilder WithPorts(int gossipPort, int gatewayPort)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(gossipPort);
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(gatewayPort);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(gossipPort, IPEndPoint.MaxPort);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(gatewayPort, IPEndPoint.MaxPort);
        return new(_settings with { GossipPort = gossipPort, GatewayPort = gatewayPort });
    }

    /// <summary>Sets the time limit of each startup and each wait. The default is three minutes. Building an image does not count.</summary>
    public SiloClusterBuilder WithTimeout(TimeSpan timeout)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(timeout, TimeSpan.Zero);
        return new(_settings with { Timeout = timeout });
    }

    /// <summary>
    /// Lets the cluster settle about ten seconds after a partition or a pause, instead of a minute. A silo that is silent for that long is declared dead,
    /// whatever its own <c>DeathVotes</c> are.
    /// </summary>
    public SiloClusterBuilder WithQuickFailureDetection() => new(_settings with { DetectsFailuresQuickly = true });

    /// <summary>
    /// Makes <see cref="SiloCluster.WaitUntilSettledAsync"/> fail if a silo has exited by itself, with any exit code. That holds until the test stops or starts
    /// that silo. An exit because the silo was declared dead, or because of <c>StopWithoutMajorityAfter</c>, does not count.
    /// </summary>
    public SiloClusterBuilder FailOnCrash() => new(_settings with { FailsOnCrash = true });

    /// <summary>Sends the output of all containers to the test, also after restarts. Each line begins with a name, as in <c>[ana]</c>.</summary>
    /// <param name="writeLine">Gets one line at a time, such as <c>WriteLine</c> of xUnit's <c>ITestOutputHelper</c>. Its exceptions are ignored.</param>
    public SiloClusterBuilder WithLogs(Action<string> writeLine)
    {
        ArgumentNullException.ThrowIfNull(writeLine);
        return new(_settings with { WriteLog = _settings.WriteLog + writeLine });
    }

    /// <summary>Changes the container of every silo, for example to set a variable or publish an HTTP port.</summary>
    public SiloClusterBuilder ConfigureContainers(Func<ContainerBuilder, ContainerBuilder> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        return new(_settings with { ConfigureContainer = container => configure(_settings.ConfigureContainer(container)) });
    }

    /// <summary>Configures <see cref="SiloCluster.Client"/>, for example with serializers, streams, TLS or logging. The action may run again.</summary>
    public SiloClusterBuilder ConfigureClient(Action<IClientBuilder> configure)
    {
        ArgumentNullException.ThrowIfNull(configure);
        return new(_settings with { ConfigureClient = _settings.ConfigureClient + configure });
    }

    /// <summary>Creates a cluster with its own ids and key. Nothing runs until <see cref="SiloCluster.StartAsync"/>.</summary>
    /// <exception cref="InvalidOperationException">No silo was added.</exception>
    /// <exception cref="SiloClusterException">No Docker engine responds.</exception>
    public SiloCluster Build()
    {
        if (_settings.Silos.IsEmpty)
        {
            throw new InvalidOperationException($"The cluster has no silo. Call {nameof(WithSilo)} before {nameof(Build)}.");
        }

        return new SiloCluster(_settings with { Id = DockerEngine.NewName(), Key = Convert.ToBase64String(RandomNumberGenerator.GetBytes(KeyBytes)) });
    }
}
