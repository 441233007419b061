using System.CommandLine;
using System.Globalization;
using Gossip.Primitives;
using Gossip.Silos;

namespace Gossip.Tool;

/// <summary>The verbs that cordon a silo, lift its cordon, and drain it.</summary>
internal static class CordonVerbs
{
    /// <summary>A silo waits for the other silos before it answers, so the usual timeout is too short.</summary>
    private static readonly TimeSpan MinAnswerTimeout = TimeSpan.FromSeconds(15);

    private static readonly TimeSpan GossipTimeout = TimeSpan.FromSeconds(2);

    public static Command Cordon() => Create("cordon", "Keep new grains away from a silo, if it allows that. It keeps the grains that it has.", CordonAsync);

    public static Command Uncordon() => Create("uncordon", "Let a silo take new grains again, and cancel its drain.", UncordonAsync);

    public static Command Drain() => Create("drain", "Cordon a silo, and move its grains to other silos. The exit code is 1 if grains stay.", DrainAsync);

    private static Verb Create(string verb, string description, Func<Call, ChosenSilo, Task<int>> run)
    {
        var name = new Argument<string>("NAME") { Description = "The silo: its name, its address or its node, as `gossip silos` shows them" };
        return new Verb(verb, description, RunAsync, $"gossip silos {verb} web-3") { name };

        async Task<int> RunAsync(Call call)
        {
            var node = await call.JoinForTableAsync();
            var member = await SiloFinder.FindAsync(call, node, call.Get(name));
            var orders = new SiloOrders(node, member) { Timeout = call.Timeout > MinAnswerTimeout ? call.Timeout : MinAnswerTimeout };
            call.Token.ThrowIfCancellationRequested();
            try
            {
                return await run(call, new ChosenSilo(call.Get(name), member.Id, SiloMetadata.AddressOf(member)!, orders));
            }
            catch (SiloOrderException e)
            {
                var isSilent = e.InnerException is RequestTimeoutException or MemberUnreachableException;
                throw new ToolException(isSilent ? ExitCode.Unavailable : ExitCode.Failed, e.Message);
            }
        }
    }

    private static async Task<int> CordonAsync(Call call, ChosenSilo silo)
    {
        await silo.Orders.GiveAsync(OrderKind.Cordon, call.Token);
        await WaitForGossipAsync(call, silo, static state => state is not null);
        call.Output.Line(new SiloCordoned(silo.Address, IsCordoned: true), $"{silo.Name} is cordoned.");
        return ExitCode.Success;
    }

    private static async Task<int> UncordonAsync(Call call, ChosenSilo silo)
    {
        await silo.Orders.GiveAsync(OrderKind.Uncordon, call.Token);
        await WaitForGossipAsync(call, silo, static state => state is null);
        call.Output.Line(new SiloCordoned(silo.Address, IsCordoned: false), $"{silo.Name} takes new grains.");
        return ExitCode.Success;
    }

    private static async Task<int> DrainAsync(Call call, ChosenSilo silo)
    {
        var reply = await FollowDrainAsync(call, silo);
        var result = new SiloDrained(silo.Address, reply.Moved, reply.Stayed ?? []);
        if (result.Stayed.Length == 0)
        {
            await WaitForGossipAsync(call, silo, static state => state == SiloMetadata.Drained);
            call.Output.Line(result, string.Create(CultureInfo.InvariantCulture, $"{silo.Name} is drained: {result.Moved} moved."));
            return ExitCode.Success;
        }

        await WaitForGossipAsync(call, silo, static state => state == SiloMetadata.Cordoned);
        var stayed = result.Stayed.Sum(static row => (long)row.Count);
        var summary = string.Create(CultureInfo.InvariantCulture, $"{silo.Name} is cordoned, but not empty: {result.Moved} moved, {stayed} stayed.");
        call.Output.Line(result, summary);
        call.Output.WholeTableIfText<StayedRow>(
            result.Stayed,
            new("CLASS", static row => row.GrainClass),
            new("COUNT", static row => row.Count.ToString(CultureInfo.InvariantCulture)),
            new("EXAMPLE", static row => row.Example),
            new("WHY", static row => row.Explanation));
        return ExitCode.Failed;
    }

    private static async Task<OrderReply> FollowDrainAsync(Call call, ChosenSilo silo)
    {
        try
        {
            using var bar = new ProgressBar(call.Terminal, call.Output.IsJson, "grains moved");
            return await silo.Orders.RunAsync(JobKind.Drain, reply => bar.Show(reply.Moved, (long)reply.Moved + reply.Waiting), call.Token);
        }
        catch (OperationCanceledException) when (call.Token.IsCancellationRequested)
        {
            var notice = $"{silo.Name} was asked to cancel the drain. The cordon stays, and `gossip silos uncordon {silo.Address}` lifts it.";
            await call.Terminal.Error.WriteLineAsync(UntrustedText.Clean(notice, int.MaxValue));
            throw;
        }
    }

    /// <summary>Waits a moment for the new state, so that the next <c>gossip silos</c> shows it. The order has succeeded in any case.</summary>
    private static async Task WaitForGossipAsync(Call call, ChosenSilo silo, Func<string?, bool> isExpected)
    {
        var node = await call.JoinAsync();
        using var timeout = new CancellationTokenSource(GossipTimeout, TimeProvider.System);
        Task seen = node.WaitForViewAsync(view => view.Find(silo.Node) is not { } member || isExpected(SiloMetadata.CordonOf(member)), timeout.Token);
        await seen.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>A silo under the name that the user gave.</summary>
    private sealed record ChosenSilo(string Name, NodeId Node, string Address, SiloOrders Orders);
}
