using System.CommandLine;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Gossip.Tool;

/// <summary>
/// Owns the gossip nodes of a verb (a subcommand). It starts them on first use, and stops them when it is disposed. Each verb has a provider, and the verbs in
/// <c>gossip shell</c> also share the shell's provider.
/// </summary>
/// <param name="settings">The definitions of the command-line options that configure the node.</param>
/// <param name="parsed">The parsed command line.</param>
/// <param name="log">The writer for the node's full log, or null to print no log.</param>
/// <param name="timeout">The timeout of calls to the table, the store and locks, or null to use the configured timeout.</param>
internal sealed class NodeProvider(NodeSettings settings, ParseResult parsed, TextWriter? log, TimeSpan? timeout) : IAsyncDisposable
{
    /// <summary>The largest allowed value of <see cref="TableOptions.OperationTimeout"/>.</summary>
    private static readonly TimeSpan MaxOperationTimeout = TimeSpan.FromMinutes(2);

    private readonly NodeLogger _logger = new(log);
    private readonly List<ServiceProvider> _services = [];
    private readonly ApplicationLifetime _lifetime = new(NullLogger<ApplicationLifetime>.Instance);
    private readonly Lazy<LocalSilo?> _localSilo = new(() => LocalSilo.Find(settings.ReadApplication(parsed)));
    private GossipNode? _client;
    private bool _shellHasMember;
    private ClusterNameSource? _names;

    /// <summary>The name of the cluster, once a node has started.</summary>
    public string ClusterName { get; private set; } = "";

    /// <summary>The member that this provider has started, or null if there is none.</summary>
    public GossipNode? Member { get; private set; }

    /// <summary>Cancelled when a node of this provider accepts a request to leave. The verb must then end, which stops the node.</summary>
    public CancellationToken LeaveRequested => _lifetime.ApplicationStopping;

    /// <summary>Whether the settings or this machine's listeners show a silo that takes its gossip address from Orleans.</summary>
    public bool IsBesideOtherProvider => SiloSettings.NamesOtherProvider(ReadApplicationConfiguration())
        || (LocalSilo is not null && !SiloSettings.HasAddresses(settings.Read(parsed, Names)));

    public bool OverridesSeeds => settings.OverridesSeeds(parsed);

    public LocalSilo? LocalSilo => _localSilo.Value;

    private ClusterNameSource Names => _names ??= SiloSettings.ListNameSources(ReadApplicationConfiguration())[0];

    /// <summary>Creates a provider for a single command of a shell. Call it on the shell's provider.</summary>
    /// <param name="ownTimeout">The command's own timeout, or null to use the shell's.</param>
    public NodeProvider CreateForShellCommand(TimeSpan? ownTimeout) =>
        new(settings, parsed, log, ownTimeout ?? timeout) { _shellHasMember = Member is not null, _names = _names };

    /// <summary>Gets a node that is connected to the cluster: this provider's member if it has one, otherwise a client.</summary>
    /// <exception cref="ToolException">No member was reached.</exception>
    public async Task<GossipNode> GetConnectedNodeAsync(CancellationToken cancellationToken)
    {
        if (Member is not null)
        {
            return Member;
        }

        _client ??= await ConnectAsync(static _ => { }, cancellationToken);
        return MemberHelpers.SeesOthers(_client) ? _client : throw NoMemberReachedError();
    }

    /// <summary>Starts this provider's client with options of its own, and returns it.</summary>
    /// <exception cref="ToolException">No member was reached.</exception>
    public async Task<GossipNode> StartClientAsync(Action<GossipOptions> configure, CancellationToken cancellationToken)
    {
        _client = await ConnectAsync(configure, cancellationToken);
        return await GetConnectedNodeAsync(cancellationToken);
    }

    /// <summary>Like <see cref="GetConnectedNodeAsync"/>, but succeeds even if no member is reachable or the seeds cannot be resolved.</summary>
    public async Task<GossipNode> GetNodeAsync(CancellationToken cancellationToken) =>
        Member ?? (_client ??= await ConnectAsync(static options => options.SeedsMustResolve = false, cancellationToken));

    /// <summary>Starts a node as a member, so that other members can send messages to it.</summary>
    /// <param name="configure">Changes the options after <see cref="NodeSettings.ConfigureAsNonVotingMember"/> has been applied.</param>
    /// <param name="addHandlers">Adds handlers, before the first message arrives.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    public async Task<GossipNode> StartMemberAsync(Action<GossipOptions> configure, Action<GossipNode> addHandlers, CancellationToken cancellationToken)
    {
        return Member = await StartAsync(ConfigureMember, addHandlers, cancellationToken);

        void ConfigureMember(GossipOptions options)
        {
            if (SiloSettings.IsOfOrleans(ReadApplicationConfiguration())) // without settings, a member joins no cluster by a guess
            {
                LocalSilo?.Complete(options);
            }

            NodeSettings.ConfigureAsNonVotingMember(options);
            if (!_shellHasMember) // if the shell runs a member, that member already uses the id and address from the command line
            {
                settings.ApplyMemberOverrides(parsed, options);
            }

            configure(options);
            ToolAddressSelector.ReachSeeds(options);
        }
    }

    /// <inheritdoc cref="NodeSettings.ReadApplication"/>
    public IConfigurationRoot ReadApplicationConfiguration() => settings.ReadApplication(parsed);

    /// <summary>Reads the options of the tool's client without starting it.</summary>
    /// <exception cref="OptionsValidationException">A value is wrong.</exception>
    public GossipOptions ReadClientOptions() => ReadOptions(ConfigureAsClient);

    /// <summary>Reads the options of the application's own node.</summary>
    /// <exception cref="OptionsValidationException">A value is wrong.</exception>
    public GossipOptions ReadApplicationOptions() => ReadOptions(options =>
    {
        // Remote seeds demand a BindAddress. But a client needs none, only its code says that it is one, and a silo gets its address from Orleans.
        if (options is not { BindAddress: null, WebOnly: false, Client: false })
        {
            return;
        }

        if (OverridesSeeds || LocalSilo is not null || ToolAddressSelector.HasRemoteSeed(options))
        {
            options.Seeds.Clear(); // the tool's own client checks them
            options.SeedsListAllNodes = false;
        }
    });

    public async ValueTask DisposeAsync()
    {
        foreach (var services in Enumerable.Reverse(_services))
        {
            await services.DisposeAsync(); // stops its node
        }
    }

    private GossipOptions ReadOptions(Action<GossipOptions> configure) => BuildServices(configure).GetRequiredService<IOptions<GossipOptions>>().Value;

    private void ConfigureAsClient(GossipOptions options)
    {
        if (options.Seeds.Count == 0) // listing the sockets of a busy server takes time
        {
            LocalSilo?.Complete(options);
        }

        NodeSettings.ConfigureAsClient(options);
    }

    /// <summary>Starts a client. If it reaches no member, the other names that the application may have are tried.</summary>
    private async Task<GossipNode> ConnectAsync(Action<GossipOptions> configure, CancellationToken cancellationToken)
    {
        configure = ConfigureAsClient + configure;
        var client = await StartAsync(configure, static _ => { }, cancellationToken);
        if (MemberHelpers.SeesOthers(client))
        {
            return client;
        }

        var firstNames = Names;
        var firstOptions = ReadOptions(configure);
        var otherNames = SiloSettings.ListNameSources(ReadApplicationConfiguration())[^1];
        if (!IsWorthTrying(otherNames, firstOptions))
        {
            return client;
        }

        _names = otherNames;
        var other = await StartAsync(configure, static _ => { }, cancellationToken);
        if (MemberHelpers.SeesOthers(other))
        {
            await client.StopAsync(cancellationToken);
            return other;
        }

        _names = firstNames;
        ClusterName = firstOptions.ClusterName;
        await other.StopAsync(cancellationToken);
        return client;
    }

    /// <summary>A seed must have refused the names, so that a silent seed does not cost its timeout twice. Guessed ports log no refusal.</summary>
    private bool IsWorthTrying(ClusterNameSource names, GossipOptions tried)
    {
        if (names == Names || (names == ClusterNameSource.SiloDefault && tried.ServiceId.Length > 0))
        {
            return false;
        }

        var refusal = names == ClusterNameSource.SiloDefault ? $"its ServiceId is '{SiloSettings.DefaultServiceId}'" : "belongs to another cluster";
        return tried is { Seeds.Count: 0, SeedsFile: null } || _logger.Problems.Any(problem => problem.Contains(refusal, StringComparison.Ordinal));
    }

    private async Task<GossipNode> StartAsync(Action<GossipOptions> configure, Action<GossipNode> addHandlers, CancellationToken cancellationToken)
    {
        var services = BuildServices(configure);
        ClusterName = services.GetRequiredService<IOptions<GossipOptions>>().Value.ClusterName;
        var node = services.GetRequiredService<GossipNode>();
        addHandlers(node);
        await node.StartAsync(cancellationToken);
        return node;
    }

    private ServiceProvider BuildServices(Action<GossipOptions> configure)
    {
        var services = new ServiceCollection()
            .AddSingleton(settings.Read(parsed, Names))
            .AddSingleton<IHostApplicationLifetime>(_lifetime)
            .AddLogging(logging => logging.SetMinimumLevel(LogLevel.Debug).AddProvider(_logger))
            .AddGossip(options =>
            {
                settings.Apply(parsed, options);
                if (Names == ClusterNameSource.SiloDefault)
                {
                    options.ServiceId = SiloSettings.DefaultServiceId;
                }

                configure(options);
                if (options.Table is { } table && timeout is { } given)
                {
                    table.OperationTimeout = given < MaxOperationTimeout ? given : MaxOperationTimeout;
                }
            })
            .BuildServiceProvider();
        _services.Add(services);
        return services;
    }

    private ToolException NoMemberReachedError()
    {
        // The tool exits, so the log's promise of a retry would be untrue.
        var problems = _logger.Problems.Select(static problem => problem.Split(" The node retries in ")[0]).Distinct(StringComparer.Ordinal).ToList();
        if (problems.Count == 0 && ReadClientOptions().Seeds is [_, ..] seeds) // a seed that refuses the client, or never answers, is a logged problem
        {
            problems.Add($"A member at {string.Join(" or ", seeds)} responded, and then stopped responding. It may be paused or overloaded. Try again.");
        }

        return new(ExitCode.Unavailable, problems.Count > 0
            ? $"Could not reach any member of cluster '{ClusterName}'. {string.Join(' ', problems)}"
            : $"No member of cluster '{ClusterName}' responds at the default ports of this machine. Pass a "
                + "member's address with --seed. If the application sets its names in code, add --cluster NAME and --option ServiceId=ID.");
    }
}
