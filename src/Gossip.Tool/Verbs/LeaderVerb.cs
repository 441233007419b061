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
        var command = new Argument<string[]>("COMMAND") { Description = "A program to run while this node is the leader. Put it and its arguments after --" };
        var watch = new Option<bool>("--watch", "-w") { Description = "Print each new leader, until Ctrl+C" };
        return new Verb(
            "leader",
            "Print which node leads, or run a command on one node at a time.",
            RunAsync,
            "gossip leader billing",
            "gossip leader billing --watch",
            "gossip leader billing -- ./send-bills.sh")
        {
            name, command, watch,
        };

        async Task<int> RunAsync(Call call)
        {
            var locks = (await call.JoinForTableAsync()).Locks;
            if (call.Get(command) is { Length: > 0 } program)
            {
                var exitCode = ExitCode.Success;
                await locks.LeadAsync(
                    call.Get(name),
                    async (leadership, leadershipToken) => exitCode = await ChildProcess.RunAsync(program, LockVerb.Variables(leadership), leadershipToken),
                    cancellationToken: call.Token);
                return exitCode;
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
}
