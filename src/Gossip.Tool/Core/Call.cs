using System.CommandLine;
using System.Globalization;

namespace Gossip.Tool;

/// <summary>One invocation of a verb (a subcommand, such as <c>members</c>): its arguments, its output and the gossip nodes that it uses.</summary>
/// <param name="parsed">The arguments.</param>
/// <param name="invocation">The context of the process, including the <c>gossip shell</c> session if the verb runs in one.</param>
/// <param name="ownNodes">The nodes that stop when the verb ends.</param>
/// <param name="cancellationToken">Cancelled by Ctrl+C.</param>
internal sealed class Call(ParseResult parsed, ToolInvocation invocation, NodeKeeper ownNodes, CancellationToken cancellationToken)
{
    /// <summary>Cancelled by Ctrl+C.</summary>
    public CancellationToken Token => cancellationToken;

    public Output Output { get; } = new(invocation.Terminal, parsed.GetValue(CommonOptions.Json) || invocation.Shell?.Output.IsJson == true);

    public Terminal Terminal => invocation.Terminal;

    public ToolInvocation Invocation => invocation;

    /// <summary>The nodes that all commands of a <c>gossip shell</c> session share. Outside a shell, this is the same as <see cref="OwnNodes"/>.</summary>
    public NodeKeeper Nodes { get; } = invocation.Shell?.Nodes ?? ownNodes;

    /// <summary>The nodes that stop when the verb ends.</summary>
    public NodeKeeper OwnNodes => ownNodes;

    /// <summary>The timeout of calls to other nodes.</summary>
    public TimeSpan Timeout => parsed.GetValue(CommonOptions.Timeout) ?? invocation.Shell?.Timeout ?? CommonOptions.DefaultTimeout;

    /// <summary>Whether the verb runs until Ctrl+C, in which case Ctrl+C counts as success.</summary>
    public bool RunsUntilCancelled { get; private set; }

    public T? Get<T>(Option<T> option) => parsed.GetValue(option);

    public T Get<T>(Argument<T> argument) => parsed.GetValue(argument)!;

    /// <summary>Joins the cluster as a client, which does not appear in member lists. If the tool already runs a member, returns that node instead.</summary>
    public Task<GossipNode> JoinAsync() => Nodes.GetConnectedNodeAsync(Token);

    /// <summary>
    /// Joins the cluster to use the table, the store or locks. The timeout of those calls is fixed when the node starts, so a shell command with its
    /// own <c>--timeout</c> gets a separate node.
    /// </summary>
    public Task<GossipNode> JoinForTableAsync() => (parsed.GetValue(CommonOptions.Timeout) is null ? Nodes : ownNodes).GetConnectedNodeAsync(Token);

    /// <summary>Marks the verb as running until Ctrl+C, and returns the token that Ctrl+C cancels.</summary>
    public CancellationToken RunUntilCancelled()
    {
        RunsUntilCancelled = true;
        return Token;
    }

    /// <summary>Waits until Ctrl+C.</summary>
    public Task WaitForCancellationAsync() => Task.Delay(System.Threading.Timeout.InfiniteTimeSpan, TimeProvider.System, RunUntilCancelled());

    /// <summary>Finds a member by its address, its configured NodeId, or the first characters of its id.</summary>
    public ClusterMember FindMember(GossipNode node, string text)
    {
        var derivedId = text.Length > 0 ? NodeId.Derive(Nodes.ClusterName, text) : default;
        var found = MemberHelpers.Members(node).Where(member => member.Id == derivedId || MemberHelpers.Address(member) == text
            || (text.Length > 0 && $"{member.Id}".StartsWith(text.Replace("-", "", StringComparison.Ordinal), StringComparison.OrdinalIgnoreCase))).ToList();
        return found.Count switch
        {
            1 => found[0],
            0 => throw new ToolException(
                ExitCode.Failed,
                $"No member is called '{text}'. Give its address, its configured NodeId, or the first characters of its id; `gossip members` lists them."),
            _ => throw new ToolException(
                ExitCode.Failed,
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"'{text}' is a prefix of {found.Count} ids: {string.Join(", ", found.Select(static member => member.Id))}. Give more characters.")),
        };
    }
}
