using System.CommandLine;

namespace Gossip.Tool;

/// <summary>One invocation of a verb (a subcommand, such as <c>members</c>): its arguments, its output and the gossip nodes that it uses.</summary>
/// <param name="parsed">The arguments.</param>
/// <param name="invocation">The context of the process, including the <c>gossip shell</c> session if the verb runs in one.</param>
/// <param name="ownNodes">The nodes that stop when the verb ends.</param>
/// <param name="cancellationToken">Cancelled by Ctrl+C.</param>
internal sealed class VerbContext(ParseResult parsed, ToolInvocation invocation, NodeProvider ownNodes, CancellationToken cancellationToken) : IAsyncDisposable
{
    /// <summary>How often an endless verb looks whether its output still has a reader.</summary>
    private static readonly TimeSpan ReaderCheckPeriod = TimeSpan.FromMilliseconds(100);

    private readonly CancellationTokenSource _end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
    private ITimer? _readerCheck;

    /// <summary>Cancelled by Ctrl+C, and after <see cref="RunUntilCancelled"/> also when the reader of the output ends.</summary>
    public CancellationToken Token => _end.Token;

    public OutputWriter Output { get; } = new(invocation.Terminal, parsed.GetValue(CommonOptions.Json) || invocation.Shell?.Output.IsJson == true);

    public Terminal Terminal => invocation.Terminal;

    public ToolInvocation Invocation => invocation;

    /// <summary>The nodes that all commands of a <c>gossip shell</c> session share. Outside a shell, this is the same as <see cref="OwnNodes"/>.</summary>
    public NodeProvider Nodes { get; } = invocation.Shell?.Nodes ?? ownNodes;

    /// <summary>The nodes that stop when the verb ends.</summary>
    public NodeProvider OwnNodes => ownNodes;

    /// <summary>The timeout of calls to other nodes.</summary>
    public TimeSpan Timeout => GivenTimeout ?? invocation.Shell?.Timeout ?? CommonOptions.DefaultTimeout;

    /// <summary>The timeout on this command's own line, or null.</summary>
    public TimeSpan? GivenTimeout => parsed.GetValue(CommonOptions.Timeout);

    /// <summary>Whether the verb runs until Ctrl+C, in which case Ctrl+C counts as success.</summary>
    public bool RunsUntilCancelled { get; private set; }

    public T? Get<T>(Option<T> option) => parsed.GetValue(option);

    public T Get<T>(Argument<T> argument) => parsed.GetValue(argument)!;

    /// <summary>Creates the runner of this verb's commands.</summary>
    public JobRunner CreateRunner(Option<TimeSpan?> grace) => new(invocation.Interrupts, Get(grace), Token);

    /// <summary>Joins the cluster as a client, which does not appear in member lists. If the tool already runs a member, returns that node instead.</summary>
    public Task<GossipNode> JoinAsync() => Nodes.GetConnectedNodeAsync(Token);

    /// <summary>
    /// Joins the cluster to use the table, the store or locks. The timeout of those calls is fixed when the node starts, so a shell command with its
    /// own <c>--timeout</c> gets a separate node.
    /// </summary>
    public Task<GossipNode> JoinForTableAsync() => (parsed.GetValue(CommonOptions.Timeout) is null ? Nodes : ownNodes).GetConnectedNodeAsync(Token);

    /// <summary>Marks the verb as running until Ctrl+C or until the reader of its output ends, and returns the token that shows either.</summary>
    public CancellationToken RunUntilCancelled()
    {
        RunsUntilCancelled = true;
        _readerCheck ??= TimeProvider.System.CreateTimer(
            _ => _ = Terminal.IsReaderGone() ? _end.CancelAsync() : null, state: null, ReaderCheckPeriod, ReaderCheckPeriod);
        return Token;
    }

    /// <summary>Stops the check of the reader. The token stays valid, because handlers can use it until their node has stopped.</summary>
    public ValueTask DisposeAsync() => _readerCheck?.DisposeAsync() ?? ValueTask.CompletedTask;

    /// <summary>Waits until Ctrl+C.</summary>
    public Task WaitForCancellationAsync() => Task.Delay(System.Threading.Timeout.InfiniteTimeSpan, TimeProvider.System, RunUntilCancelled());

    /// <summary>
    /// Finds a member by its id, name or address, or the first characters of its id. A member chooses its own name, so a whole id counts first, and a name
    /// that is another member's address is ambiguous.
    /// </summary>
    public ClusterMember FindMember(GossipNode node, string text) => TryFindMember(node, text) ?? throw new ToolException(
        ExitCode.Failed, $"No member matches '{text}'. Specify its name, its address, or the first characters of its id. `gossip members` lists them.");

    /// <summary>Works like <see cref="FindMember"/>, but returns null if no member fits.</summary>
    public ClusterMember? TryFindMember(GossipNode node, string text)
    {
        var named = node.View.FindByName(text);
        var derivedId = text.Length > 0 ? NodeId.Derive(Nodes.ClusterName, text) : default;
        Func<ClusterMember, bool>[] rules =
        [
            member => NodeId.TryParse(text, null, out var id) && member.Id == id,
            member => member.Id == named?.Id || MemberHelpers.Address(member) == text,
            member => member.Id == derivedId || member.Name == text || MemberHelpers.StartsWith(member.Id, text),
        ];
        return rules.Select(rule => MemberHelpers.Members(node).Where(rule).ToList()).FirstOrDefault(static found => found.Count > 0) switch
        {
            [var only] => only,
            null => null,
            var found => throw new ToolException(
                ExitCode.Failed,
                $"'{text}' matches several members: {string.Join(", ", found.Select(static member => $"{member.Id} ({member.Name})"))}. "
                    + "Specify one of these ids."),
        };
    }
}
