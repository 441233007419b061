using System.CommandLine;
using System.Globalization;

namespace Gossip.Tool;

/// <summary>Holds a lock while a command runs, or lists the locks.</summary>
internal static class LockVerb
{
    /// <summary>The environment variable that passes the lock's fencing token to the command.</summary>
    public const string TokenVariable = "GOSSIP_LOCK_TOKEN";

    public static Command Create()
    {
        var name = new Argument<string?>("NAME") { Description = "The name of the lock. Without one, all locks are listed", Arity = ArgumentArity.ZeroOrOne };
        var command = new Argument<string[]>("COMMAND") { Description = "A program and its arguments, after --. If omitted, the lock is held until Ctrl+C" };
        var permits = new Option<int>("--permits")
        {
            Description = "How many nodes may hold the lock at once. All nodes must pass the same number",
            HelpName = "COUNT",
            DefaultValueFactory = static _ => 1,
        };
        var shared = new Option<bool>("--shared") { Description = "Acquire a read lock, which other readers can hold at the same time" };
        var wait = CommonOptions.Duration("--wait", "How long to wait for the lock. Default: wait forever");
        return new Verb(
            "lock",
            "Hold a lock while a command runs, or list all locks.",
            RunAsync,
            "gossip lock",
            "gossip lock import -- ./import.sh --all",
            "gossip lock import --wait 10s -- ./import.sh")
        {
            name, command, permits, shared, wait,
        };

        async Task<int> RunAsync(Call call)
        {
            var locks = (await call.JoinForTableAsync()).Locks;
            if (call.Get(name) is not { } lockName)
            {
                call.Output.Table(await locks.ListAsync(cancellationToken: call.Token), LeaderVerb.Columns);
                return ExitCode.Success;
            }

            var options = new LockOptions { Permits = call.Get(permits), Shared = call.Get(shared) };
            await using var held = await locks.TryAcquireAsync(lockName, call.Get(wait) ?? Timeout.InfiniteTimeSpan, options, call.Token)
                ?? throw new ToolException(ExitCode.Failed, $"Another node holds the lock '{lockName}'.");
            if (call.Get(command) is { Length: > 0 } program)
            {
                return await RunWhileHeldAsync(held, program, call.Token);
            }

            call.Output.Line(
                new LockHeld(held.Name, held.Token),
                string.Create(CultureInfo.InvariantCulture, $"{held.Name} is held, with token {held.Token}. Ctrl+C releases it."));
            using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(call.RunUntilCancelled(), held.Lost);
            await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, cancellation.Token).ContinueWith(static _ => { }, TaskScheduler.Default);
            call.Token.ThrowIfCancellationRequested();
            throw LockLostError(held);
        }
    }

    /// <summary>Runs a program, and kills it if the lock is lost. The program receives the fencing token in an environment variable.</summary>
    public static async Task<int> RunWhileHeldAsync(GossipLock held, string[] program, CancellationToken cancellationToken)
    {
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, held.Lost);
        try
        {
            return await ChildProcess.RunAsync(program, Variables(held), cancellation.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw LockLostError(held);
        }
    }

    /// <summary>Gets the environment variables for a program that runs under a lock.</summary>
    public static Dictionary<string, string> Variables(GossipLock held) =>
        new(StringComparer.Ordinal) { [TokenVariable] = held.Token.ToString(CultureInfo.InvariantCulture) };

    private static ToolException LockLostError(GossipLock held) =>
        new(ExitCode.Failed, $"The lock '{held.Name}' was lost: this node is cut off from the voters, or was paused. "
            + "Any program running under the lock was killed.");
}
