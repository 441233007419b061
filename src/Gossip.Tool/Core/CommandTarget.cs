using System.CommandLine;
using Gossip.Silos;

namespace Gossip.Tool;

/// <summary>A silo that gets orders, under the name that the user gave.</summary>
internal sealed class CommandTarget(string name, GossipNode node, ClusterMember member, SiloCommandClient orders)
{
    /// <summary>A silo waits for the other silos before it answers, so the usual timeout is too short.</summary>
    private static readonly TimeSpan MinAnswerTimeout = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan GossipTimeout = TimeSpan.FromSeconds(2);

    public string Name => name;

    public string Address => SiloMetadata.AddressOf(member)!;

    public SiloCommandClient Orders => orders;

    public static Argument<string> CreateArgument() =>
        new("NAME") { Description = "The silo: its name, its address or its node, as `gossip silos` shows them" };

    public static async Task<CommandTarget> FindAsync(VerbContext call, string name)
    {
        var node = await call.JoinForTableAsync();
        var member = await SiloFinder.FindAsync(call, node, name);
        var orders = new SiloCommandClient(node, member) { Timeout = call.Timeout > MinAnswerTimeout ? call.Timeout : MinAnswerTimeout };
        call.Token.ThrowIfCancellationRequested();
        return new CommandTarget(name, await call.JoinAsync(), member, orders);
    }

    public static ToolException ToToolException(SiloCommandException error)
    {
        var isSilent = error.InnerException is RequestTimeoutException or MemberUnreachableException;
        return new ToolException(isSilent ? ExitCode.Unavailable : ExitCode.Failed, error.Message);
    }

    /// <summary>Waits a moment for the new state, so that the next <c>gossip silos</c> shows it. The order has succeeded in any case.</summary>
    public async Task WaitForGossipAsync(Func<string?, bool> isExpected, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(GossipTimeout);
        Task seen = node.WaitForViewAsync(view => view.Find(member.Id) is not { } now || isExpected(SiloMetadata.CordonOf(now)), timeout.Token);
        await seen.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
