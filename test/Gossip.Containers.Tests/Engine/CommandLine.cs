using System.Diagnostics;
using Gossip.Tests;

namespace Gossip.Containers.Tests.Engine;

/// <summary>Runs a program to its end.</summary>
internal static class CommandLine
{
    /// <summary>Runs a program that must succeed, and returns its output.</summary>
    /// <exception cref="InvalidOperationException">The program failed. The message has its output.</exception>
    public static async Task<string> RunAsync(string program, IReadOnlyList<string> arguments, CancellationToken cancellationToken)
    {
        var (exitCode, output, error) = await TryRunAsync(program, arguments, cancellationToken);
        return exitCode == 0
            ? output.Trim()
            : throw new InvalidOperationException($"'{program} {string.Join(' ', arguments)}' failed with {exitCode}: {error} {output}");
    }

    public static Task<(int ExitCode, string Output, string Errors)> TryRunAsync(
        string program, IReadOnlyList<string> arguments, CancellationToken cancellationToken) =>
        TestProcess.RunAsync(new ProcessStartInfo(program, arguments), null, Timeout.InfiniteTimeSpan, cancellationToken);
}
