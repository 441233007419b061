using Docker.DotNet.Models;

namespace Gossip.Testcontainers;

/// <summary>How a silo's process has ended, from the engine's state and from the log of its last run.</summary>
internal sealed record SiloExit(string Name, State State, string Output, string Errors)
{
    private const int CauseLines = 5;

    /// <summary>Orleans and the runtime write these to standard error, whatever the program's logging is.</summary>
    private static readonly string[] FatalMarks = ["Unhandled exception", "FATAL EXCEPTION", "Process terminated", "Stack overflow", "Out of memory"];

    /// <summary>The second is the exit of <c>StopWithoutMajorityAfter</c>, which only comes before the others' verdict.</summary>
    private static readonly string[] DeathMarks = ["I have been told I am dead", "This silo could not reach a majority of the voters"];

    public bool WasDeclaredDead => Array.Exists(DeathMarks, mark => Errors.Contains(mark, StringComparison.Ordinal));

    /// <summary>Gets an error whose first line names the exit, and whose next lines have the cause.</summary>
    public SiloClusterException ToException(string when) =>
        new(FormattableString.Invariant($"Silo {Name} exited with code {State.ExitCode} {when}.\n{string.Join('\n', FindCause())}").TrimEnd());

    private static List<string> WithoutStacks(string log) =>
        [.. log.Split('\n').Select(static line => line.Trim()).Where(static line => line is not ("" or ['a', 't', ' ', ..] or ['-', '-', '-', ' ', ..]))];

    private IEnumerable<string> FindCause()
    {
        var errors = WithoutStacks(Errors);
        var fatal = errors.FindIndex(static line => Array.Exists(FatalMarks, mark => line.StartsWith(mark, StringComparison.OrdinalIgnoreCase)));
        if (fatal >= 0)
        {
            return errors.Skip(fatal).Take(CauseLines);
        }

        if (State.OOMKilled)
        {
            return ["It ran out of memory."];
        }

        var output = WithoutStacks(Output);
        var logged = output.FindLastIndex(static line => line.Split(':')[0] is "fail" or "crit");
        return [.. errors.Take(CauseLines), .. logged >= 0 ? output.Skip(logged).Take(CauseLines) : output.TakeLast(CauseLines)];
    }
}
