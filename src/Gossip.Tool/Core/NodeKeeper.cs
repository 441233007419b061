using System.CommandLine;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Gossip.Tool;

/// <summary>Starts a node when a verb first needs one, and keeps it until the tool or the shell ends.</summary>
/// <param name="settings">The options of the command line.</param>
/// <param name="parsed">Their values.</param>
/// <param name="log">Where the whole log of the node goes; null for nowhere.</param>
/// <param name="timeout">The timeout of calls to table, store and locks; null for the configured one.</param>
internal sealed class NodeKeeper(NodeSettings settings, ParseResult parsed, TextWriter? log, TimeSpan? timeout) : IAsyncDisposable
{
    /// <summary>The highest value of <see cref="TableOptions.OperationTimeout"/>.</summary>
    private static readonly TimeSpan LongestTableCall = TimeSpan.FromMinutes(2);

    private readonly Diary _diary = new(log);
    private readonly List<ServiceProvider> _services = [];
    private GossipNode? _client;
    private bool _isBesideMember;

    /// <summary>The name of the cluster, once a node has started.</summary>
    public string ClusterName { get; private set; } = "";

    /// <summary>The node that is a member; null if the tool runs none here.</summary>
    public GossipNode? Member { get; private set; }

    /// <summary>Creates a keeper for the nodes of one line of a shell. Call it on the shell's keeper.</summary>
    /// <param name="ownTimeout">The timeout of the line; null for that of the shell.</param>
    public NodeKeeper ForOneVerb(TimeSpan? ownTimeout) => new(settings, parsed, log, ownTimeout ?? timeout) { _isBesideMember = Member is not null };

    /// <summary>Gets the node that sees the cluster: the member if the tool runs one, else a client.</summary>
    /// <exception cref="ToolException">No member was reached.</exception>
    public async Task<GossipNode> ClientAsync(CancellationToken cancellationToken)
    {
        if (Member is not null)
        {
            return Member;
        }

        _client ??= await StartAsync(NodeSettings.BecomeClient, static _ => { }, cancellationToken);
        return _client.View.Members.Any(static member => !member.IsLocal) ? _client : throw Alone();
    }

    /// <summary>Gets a client, also when it reaches no member or its seeds have no address.</summary>
    public async Task<GossipNode> LonelyClientAsync(CancellationToken cancellationToken) => Member ?? (_client ??= await StartAsync(
        static options =>
        {
            NodeSettings.BecomeClient(options);
            options.SeedsMustResolve = false;
        },
        static _ => { },
        cancellationToken));

    /// <summary>Starts the node that is a member. Other members can send to it.</summary>
    /// <param name="configure">Changes the options after <see cref="NodeSettings.BecomeGuest"/>.</param>
    /// <param name="prepare">Adds handlers, before the first message arrives.</param>
    /// <param name="cancellationToken">Cancels the start.</param>
    public async Task<GossipNode> StartMemberAsync(Action<GossipOptions> configure, Action<GossipNode> prepare, CancellationToken cancellationToken)
    {
        return Member = await StartAsync(BecomeGuest, prepare, cancellationToken);

        void BecomeGuest(GossipOptions options)
        {
            NodeSettings.BecomeGuest(options);
            if (!_isBesideMember) // the member of the shell has the identity and the address that the command line states
            {
                settings.ApplyOwn(parsed, options);
            }

            configure(options);
        }
    }

    /// <summary>Reads the options without starting a node.</summary>
    /// <exception cref="OptionsValidationException">A value is wrong.</exception>
    public GossipOptions Options(Action<GossipOptions> configure) => Services(configure).GetRequiredService<IOptions<GossipOptions>>().Value;

    public async ValueTask DisposeAsync()
    {
        foreach (var services in Enumerable.Reverse(_services))
        {
            await services.DisposeAsync(); // stops its node
        }
    }

    private async Task<GossipNode> StartAsync(Action<GossipOptions> configure, Action<GossipNode> prepare, CancellationToken cancellationToken)
    {
        var services = Services(configure);
        ClusterName = services.GetRequiredService<IOptions<GossipOptions>>().Value.ClusterName;
        var node = services.GetRequiredService<GossipNode>();
        prepare(node);
        await node.StartAsync(cancellationToken);
        return node;
    }

    private ServiceProvider Services(Action<GossipOptions> configure)
    {
        var services = new ServiceCollection()
            .AddSingleton(settings.Read(parsed))
            .AddLogging(logging => logging.SetMinimumLevel(LogLevel.Debug).AddProvider(_diary))
            .AddGossip(options =>
            {
                settings.Apply(parsed, options);
                configure(options);
                if (options.Table is { } table && timeout is { } given)
                {
                    table.OperationTimeout = given < LongestTableCall ? given : LongestTableCall;
                }
            })
            .BuildServiceProvider();
        _services.Add(services);
        return services;
    }

    private ToolException Alone()
    {
        var problems = _diary.Problems.Distinct(StringComparer.Ordinal).ToList();
        return new(ExitCode.Unavailable, problems.Count > 0
            ? $"No member of cluster '{ClusterName}' was reached. {string.Join(' ', problems)}"
            : $"No member of cluster '{ClusterName}' answers at the usual ports of this machine. Name the address of one with --seed. For Orleans silos without configuration, add --option ServiceId=default.");
    }
}
