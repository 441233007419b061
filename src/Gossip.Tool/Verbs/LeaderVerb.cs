using System.CommandLine;
using System.Globalization;

namespace Gossip.Tool;

/// <summary>Shows which node is the leader, or joins the election and runs a program while this node is the leader.</summary>
internal static class LeaderVerb
{
    public static IReadOnlyList<Column<LockHolder>> Columns { get; } =
    [
        new("NAME", static holder => holder.Name),
        new("NODE", static holder => holder.Node.Id.DisplayName),
        new("ADDRESS", static holder => holder.Address),
        new("TOKEN", static holder => holder.Token.ToString(CultureInfo.InvariantCulture)),
        new("SHARED", static holder => holder.IsShared ? "yes" : ""),
    ];

    public static Command Create()
    {
        var name = new Argument<string>("NAME") { Description = "The name of the election" };
        var command = new Argument<string[]>(MisspeltOptions.CommandArgument)
        {
            Description = "A program to run while this node is the leader. Put it and its arguments after --",
        };
        var grace = JobRunner.GraceOption();
        var watch = new Option<bool>("--watch", "-w") { Description = "Print each new leader, until Ctrl+C" };
        var allowChanges = new Option<bool>("--allow-changes") { Description = "Let other nodes end this node's leadership with `gossip handover`" };
        return new Verb(
            "leader",
            "Print the current leader, or run a command on one node at a time.",
            RunAsync,
            "gossip leader billing",
            "gossip leader billing --watch",
            "gossip leader billing -- ./send-bills.sh")
        {
            name, command, watch, allowChanges, grace,
        };

        async Task<int> RunAsync(VerbContext call)
        {
            var locks = (call.Get(allowChanges)
                ? await call.OwnNodes.StartClientAsync(static options => options.AllowUpdates = true, call.Token)
                : await call.JoinForTableAsync()).Locks;
            if (call.Get(command) is { Length: > 0 } program)
            {
                return await LeadAsync(call, locks, call.Get(name), program, call.CreateRunner(grace));
            }

            if (call.Get(watch))
            {
                await foreach (var next in locks.WatchAsync(call.Get(name), call.RunUntilCancelled()))
                {
                    Print(next);
                }
            }

            var leader = await locks.FindAsync(call.Get(name), call.Token);
            Print(leader);
            return leader is null ? ExitCode.Failed : ExitCode.Success;

            void Print(LockHolder? holder) =>
                call.Output.Line(
                    holder,
                    holder is null
                        ? "no node leads"
                        : string.Create(CultureInfo.InvariantCulture, $"{holder.Node.Id.DisplayName} at {holder.Address}, with token {holder.Token}"));
        }
    }

    /// <summary>Runs the program in each term of this node, until it ends by itself or the tool gets a signal.</summary>
    private static async Task<int> LeadAsync(VerbContext call, GossipLocks locks, string name, string[] program, JobRunner runner)
    {
        int? exitCode = null;
        await using var notice = new LockWaitWarning(call, locks, name);
        try
        {
            await locks.LeadAsync(name, RunTermAsync, cancellationToken: call.Token);
        }
        catch (OperationCanceledException) when (exitCode is not null)
        {
            // The signal has ended the program, whose exit code counts.
        }

        return exitCode ?? ExitCode.Failed;

        async Task RunTermAsync(GossipLock leadership, CancellationToken termToken)
        {
            await notice.DisposeAsync();
            var result = await runner.RunAsync(leadership, program, termToken);
            exitCode = termToken.IsCancellationRequested && !call.Token.IsCancellationRequested ? null : result;
            if (exitCode is null)
            {
                call.Output.Hint($"This node is no longer the leader of '{name}', so the command was stopped. It restarts when this node is elected.");
                await leadership.ReleaseAsync(); // ends the term, so that the node becomes a candidate again
            }
        }
    }
}
