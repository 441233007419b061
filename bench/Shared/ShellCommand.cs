using System.ComponentModel;
using System.Diagnostics;

namespace Benchmarks;

/// <summary>Runs a program, and waits until it ends.</summary>
internal static class ShellCommand
{
    /// <summary>Returns the output of the program, and whether it started and had the exit code 0.</summary>
    public static async Task<(bool Succeeded, string Output)> RunAsync(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        try
        {
            using var process = Process.Start(start)!;
            var errors = process.StandardError.ReadToEndAsync();
            var output = await process.StandardOutput.ReadToEndAsync();
            await process.WaitForExitAsync();
            return (process.ExitCode == 0, output + await errors);
        }
        catch (Win32Exception e)
        {
            return (false, e.Message);
        }
    }
}
