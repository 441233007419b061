using System.CommandLine;
using System.Globalization;
using Gossip.Primitives;
using Gossip.Silos;

namespace Gossip.Tool;

/// <summary>Drains a silo, and reports what has become of its grains.</summary>
internal static class DrainVerb
{
    /// <summary>How long the silo may take to confirm the end of the drain, after the time limit.</summary>
    private static readonly TimeSpan CancelGrace = TimeSpan.FromSeconds(2);

    /// <summary>A timer accepts no longer time.</summary>
    private static readonly TimeSpan LongestLimit = TimeSpan.FromDays(40);

    public static Command Create()
    {
        var name = CommandTarget.CreateArgument();
        var limit = CommonOptions.Duration("--time-limit", "Stop the drain after this time, and keep the cordon. Default: none");
        const string Description = "Cordon a silo, and migrate or deactivate its grains. The exit code is 1 if grains stay.";
        return new Verb(
            "drain",
            Description,
            call => RunAsync(call, call.Get(name), call.Get(limit)),
            "gossip silos drain web-3",
            "gossip silos drain web-3 --time-limit 20s")
        {
            name,
            limit,
        };
    }

    private static async Task<int> RunAsync(VerbContext call, string name, TimeSpan? timeLimit)
    {
        if (timeLimit is not { } limit || limit > LongestLimit)
        {
            return await DrainAsync(call, name, call.Token);
        }

        using var end = CancellationTokenSource.CreateLinkedTokenSource(call.Token);
        end.CancelAfter(limit);
        var draining = DrainAsync(call, name, end.Token);
        await ((Task)draining).WaitAsync(limit + CancelGrace, TimeProvider.System).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return draining.IsCompleted
            ? await draining
            : throw new ToolException(ExitCode.Unavailable,
                $"The time limit has expired, and the silo '{name}' has not responded. Run `gossip silos` to see its state.");
    }

    private static async Task<int> DrainAsync(VerbContext call, string name, CancellationToken end)
    {
        var silo = await CommandTarget.FindAsync(call, name);
        if (end.IsCancellationRequested)
        {
            throw new ToolException(ExitCode.Unavailable, $"The time limit expired before the drain of '{name}' began. Raise --time-limit.");
        }

        var reply = await FollowAsync(call, silo, end);
        var result = new SiloDrained(silo.Address, reply.Moved, reply.Deactivated ?? [], reply.Stayed ?? [], reply.Waiting);
        var isEmpty = !reply.IsRunning && result.Stayed.Length == 0;
        if (!reply.IsRunning)
        {
            await silo.WaitForGossipAsync(state => state == (isEmpty ? SiloMetadata.Drained : SiloMetadata.Cordoned), end);
        }

        call.Output.Line(result, $"{silo.Name} is {(isEmpty ? "drained" : "cordoned, but not empty")}: {Count(result, isCut: reply.IsRunning)}.");
        PrintRows(call, result.Deactivated, "WHY DEACTIVATED");
        PrintRows(call, result.Stayed, "WHY");
        return isEmpty ? ExitCode.Success : ExitCode.Failed;
    }

    /// <summary>Returns the result, or the last progress if the time limit has ended the drain.</summary>
    private static async Task<SiloCommandReply> FollowAsync(VerbContext call, CommandTarget silo, CancellationToken end)
    {
        var progress = new SiloCommandReply(IsRunning: true);
        try
        {
            using var bar = new ProgressBar(call.Terminal, call.Output.IsJson, "grains moved");
            return await silo.Orders.RunAsync(JobKind.Drain, reply => Show(bar, progress = reply), end);
        }
        catch (SiloCommandException e)
        {
            throw CommandTarget.ToToolException(e);
        }
        catch (OperationCanceledException) when (call.Token.IsCancellationRequested)
        {
            var notice = $"{silo.Name} was asked to cancel the drain. The cordon stays, and `gossip silos uncordon {silo.Address}` lifts it.";
            await call.Terminal.Error.WriteLineAsync(UntrustedText.Clean(notice, int.MaxValue), CancellationToken.None);
            throw;
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            return progress;
        }
    }

    private static void Show(ProgressBar bar, SiloCommandReply progress)
    {
        var gone = progress.Moved + Sum(progress.Deactivated ?? []);
        bar.Show(gone, gone + progress.Waiting);
    }

    private static string Count(SiloDrained result, bool isCut)
    {
        List<FormattableString> parts = [$"{result.Moved} moved"];
        if (result.Deactivated.Length > 0)
        {
            parts.Add($"{Sum(result.Deactivated)} deactivated");
        }

        if (result.Stayed.Length > 0)
        {
            parts.Add($"{Sum(result.Stayed)} stayed");
        }

        if (isCut)
        {
            parts.Add($"{result.Waiting} waiting at the time limit");
        }

        return string.Join(", ", parts.Select(FormattableString.Invariant));
    }

    private static long Sum(GrainRow[] rows) => rows.Sum(static row => (long)row.Count);

    private static void PrintRows(VerbContext call, GrainRow[] rows, string why)
    {
        if (rows.Length > 0)
        {
            call.Output.WholeTableIfText<GrainRow>(
                rows,
                new("CLASS", static row => row.GrainClass),
                new("COUNT", static row => row.Count.ToString(CultureInfo.InvariantCulture)),
                new("EXAMPLE", static row => row.Example),
                new(why, static row => row.Explanation));
        }
    }
}
