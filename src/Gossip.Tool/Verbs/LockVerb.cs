using System.CommandLine;
using System.Globalization;

namespace Gossip.Tool;

/// <summary>Holds a lock while a command runs, or lists the locks.</summary>
internal static class LockVerb
{
    public static Command Create()
    {
        var name = new Argument<string?>("NAME") { Description = "The name of the lock. Without one, all locks are listed", Arity = ArgumentArity.ZeroOrOne };
        var command = new Argument<string[]>(MisspeltOptions.CommandArgument)
        {
            Description = "A program and its arguments, after --. If omitted, the lock is held until Ctrl+C",
        };
        var permits = new Option<int>("--permits")
        {
            Description = "How many nodes may hold the lock at once. All nodes must pass the same number",
            HelpName = "COUNT",
            DefaultValueFactory = static _ => 1,
        };
        var shared = new Option<bool>("--shared") { Description = "Acquire a read lock, which other readers can hold at the same time" };
        var wait = CommonOptions.DurationOrZero("--wait", "How long to wait for the lock; 0 fails at once if it is held. Default: wait forever");
        var grace = JobRunner.GraceOption();
        return new Verb(
            "lock",
            "Hold a lock while a command runs, or list all locks.",
            RunAsync,
            "gossip lock",
            "gossip lock import -- ./import.sh --all",
            "gossip lock import --wait 0 -- ./import.sh",
            "gossip lock import --wait 10s --grace 1m -- ./import.sh")
        {
            name, command, permits, shared, wait, grace,
        };

        async Task<int> RunAsync(VerbContext call)
        {
            var locks = (await call.JoinForTableAsync()).Locks;
            if (call.Get(name) is not { } lockName)
            {
                call.Output.Table(await locks.ListAsync(cancellationToken: call.Token), LeaderVerb.Columns);
                return ExitCode.Success;
            }

            var options = new LockOptions { Permits = call.Get(permits), Shared = call.Get(shared) };
            await using var held = await AcquireAsync(call, locks, lockName, call.Get(wait), options)
                ?? throw new ToolException(ExitCode.Failed, $"Another node holds the lock '{lockName}'.");
            if (call.Get(command) is { Length: > 0 } program)
            {
                return await call.CreateRunner(grace).RunAsync(held, program, call.Token) ?? throw LockLostError(held);
            }

            call.Output.Line(
                new LockHeld(held.Name, held.Token),
                string.Create(CultureInfo.InvariantCulture, $"{held.Name} is held, with token {held.Token}. Ctrl+C releases it."));

            // Unlike other endless verbs, this one outlasts its reader: a script may read that line and then rely on the lock.
            using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(call.Token, held.Lost);
            await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, cancellation.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return call.Token.IsCancellationRequested ? ExitCode.Success : throw LockLostError(held);
        }
    }

    private static async Task<GossipLock?> AcquireAsync(VerbContext call, GossipLocks locks, string name, TimeSpan? wait, LockOptions options)
    {
        await using var notice = wait <= call.Timeout ? null : new LockWaitWarning(call, locks, name); // a short wait ends with the same reason
        return await locks.TryAcquireAsync(name, wait ?? Timeout.InfiniteTimeSpan, options, call.Token);
    }

    private static ToolException LockLostError(GossipLock held) =>
        new(ExitCode.Failed, $"The lock '{held.Name}' was lost: this node cannot reach the voters, or was paused. "
            + "Any program running under the lock was killed.");
}
