using System.ComponentModel;
using System.Diagnostics;

namespace Gossip.Tool;

/// <summary>Runs programs and shell commands for verbs.</summary>
internal static class ChildProcess
{
    /// <summary>Runs a program in the tool's terminal, and returns its exit code. Cancelling the token kills the program.</summary>
    public static async Task<int> RunAsync(IReadOnlyList<string> command, IReadOnlyDictionary<string, string> variables, CancellationToken cancellationToken)
    {
        using var process = Start(new ProcessStartInfo(command[0], command.Skip(1)), variables);
        await WaitForExitOrKillAsync(process, cancellationToken);
        return process.ExitCode;
    }

    /// <summary>
    /// Runs a command line in the system shell, and passes <paramref name="input"/> on standard input. Text received from other nodes is never put on the
    /// command line, where it could inject commands.
    /// </summary>
    /// <returns>The exit code and the standard output.</returns>
    public static async Task<(int ExitCode, string Output)> RunShellAsync(
        string line, string input, IReadOnlyDictionary<string, string> variables, CancellationToken cancellationToken)
    {
        string[] shell = OperatingSystem.IsWindows() ? ["cmd.exe", "/d", "/c"] : ["/bin/sh", "-c"];
        using var process = Start(
            new ProcessStartInfo(shell[0], [.. shell[1..], line]) { UseShellExecute = false, RedirectStandardInput = true, RedirectStandardOutput = true },
            variables);
        var output = process.StandardOutput.ReadToEndAsync(cancellationToken);
        try
        {
            await process.StandardInput.WriteAsync(input.AsMemory(), cancellationToken);
            process.StandardInput.Close();
        }
        catch (Exception e) when (e is IOException or OperationCanceledException)
        {
            // Either the command does not read its input, or the call was cancelled, in which case WaitForExitOrKillAsync kills the command.
        }

        await WaitForExitOrKillAsync(process, cancellationToken);
        return (process.ExitCode, await output);
    }

    private static Process Start(ProcessStartInfo startInfo, IReadOnlyDictionary<string, string> variables)
    {
        foreach (var (name, value) in variables)
        {
            startInfo.Environment[name] = value;
        }

        try
        {
            return Process.Start(startInfo)!;
        }
        catch (Win32Exception e)
        {
            throw new ToolException(ExitCode.Usage, $"'{startInfo.FileName}' cannot be run: {e.Message}.");
        }
    }

    private static async Task WaitForExitOrKillAsync(Process process, CancellationToken cancellationToken)
    {
        try
        {
            await process.WaitForExitAsync(cancellationToken);
        }
        finally
        {
            process.Kill(entireProcessTree: true); // does nothing if the process has already exited
        }
    }
}
