using System.CommandLine;
using System.Globalization;

namespace Gossip.Tool;

/// <summary>The verbs that remove a dead member, make a member leave, and hand over a leadership.</summary>
internal static class OperatorVerbs
{
    /// <summary>How long a node has at least for ending its work. A host allows 30 s by default, which is more than the usual timeout for answers.</summary>
    private static readonly TimeSpan MinWorkTimeout = TimeSpan.FromMinutes(1);

    public static Command Forget()
    {
        var name = NodeArgument();
        return new Verb("forget", "Remove a dead member from all member lists now, instead of after a day.", RunAsync, "gossip forget web-3") { name };

        async Task<int> RunAsync(VerbContext call)
        {
            var node = await call.JoinAsync();
            var member = call.FindMember(node, call.Get(name));
            if (!await node.RequestForgetAsync(member.Id, call.Token))
            {
                throw new ToolException(
                    ExitCode.Failed, $"{member.Name} was not removed, because it has not died or left. Stop it first, or use `gossip leave`.");
            }

            call.Output.Line(new NodeResult(member.Id), $"{member.Name} is removed.");
            var status = await node.GetTableStatusAsync(call.Token);
            if (status.Voters.Concat(status.Coordination?.Voters ?? []).Any(voter => voter.Node == member.Id))
            {
                call.Output.Hint(
                    $"It is still a voter. Add a node to replace it. `gossip table remove {member.Id}` gives its vote up, but turns three voters into one.");
            }

            return ExitCode.Success;
        }
    }

    public static Command Leave()
    {
        var name = NodeArgument();
        return new Verb("leave", "Make a member leave the cluster, if it allows that. A hosted application or a silo stops.", RunAsync, "gossip leave web-3")
        {
            name,
        };

        async Task<int> RunAsync(VerbContext call)
        {
            var node = await call.JoinAsync();
            var member = call.FindMember(node, call.Get(name));
            if (member.IsLocal)
            {
                throw new ToolException(ExitCode.Usage, $"{member.Name} is this shell's own member. Enter `exit` to make it leave.");
            }

            await node.RequestLeaveAsync(member.Id, call.Token);
            await WaitAsync(
                call,
                token => node.WaitForViewAsync(view => view.Find(member.Id) is not { IsPresent: true } now || now.Instance != member.Instance, token),
                $"{member.Name} has agreed to leave, but is still a member");
            call.Output.Line(new NodeResult(member.Id), $"{member.Name} has left.");
            return ExitCode.Success;
        }
    }

    public static Command HandOver()
    {
        var name = new Argument<string>("NAME") { Description = "The name of the election" };
        var to = new Option<string>("--to") { Description = "The member, or the whole id of the client, that leads next", HelpName = "NODE" };
        return new Verb(
            "handover",
            "Make the leader of an election step down, if it allows that, so that another candidate takes over.",
            RunAsync,
            "gossip handover billing",
            "gossip handover billing --to web-2")
        {
            name, to,
        };

        async Task<int> RunAsync(VerbContext call)
        {
            var node = await call.JoinForTableAsync();
            var election = call.Get(name);
            NodeId? wanted = null;
            if (call.Get(to) is { } text)
            {
                wanted = NodeId.TryParse(text, null, out var id) ? id : call.FindMember(node, text).Id;
            }

            var leader = wanted is null ? null : await node.Locks.FindAsync(election, call.Token);
            LockHolder? former = null;
            if (leader is null || leader.Node.Id != wanted)
            {
                former = await node.Locks.RequestHandOverAsync(election, wanted ?? default, call.Token)
                    ?? throw new ToolException(ExitCode.Failed, $"No node leads '{election}'.");
                leader = await WaitAsync(
                    call,
                    async token => await node.Locks.WatchAsync(election, token).FirstAsync(next => next is not null && next.Token != former.Token, token),
                    $"{former.Node.Id.DisplayName} has cancelled its work, but no new leader has been elected");
            }

            call.Output.Line(
                leader, string.Create(CultureInfo.InvariantCulture, $"{leader!.Node.Id.DisplayName} at {leader.Address} leads, with token {leader.Token}"));
            if (wanted is { } named && leader.Node.Id != named)
            {
                throw new ToolException(ExitCode.Failed, $"{named.DisplayName} is not the leader, because it was not a candidate in this election.");
            }

            if (leader.Node == former?.Node)
            {
                throw new ToolException(ExitCode.Failed, "The same node is the leader again, because there was no other candidate.");
            }

            return ExitCode.Success;
        }
    }

    private static Argument<string> NodeArgument() => new("NODE") { Description = "The member: its name, its address, or the first characters of its id" };

    /// <summary>Waits for the effect of a request that a node has accepted.</summary>
    private static async Task<T> WaitAsync<T>(VerbContext call, Func<CancellationToken, Task<T>> wait, string otherwise)
    {
        var limit = call.Timeout > MinWorkTimeout ? call.Timeout : MinWorkTimeout;
        using var timeout = new CancellationTokenSource(limit, TimeProvider.System);
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, call.Token);
        try
        {
            return await wait(cancellation.Token);
        }
        catch (OperationCanceledException) when (!call.Token.IsCancellationRequested)
        {
            throw new ToolException(ExitCode.Failed, $"{otherwise} after {limit}. See that node's log.");
        }
    }
}
