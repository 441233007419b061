using System.Diagnostics;
using Xunit;

namespace Gossip.Tests;

/// <summary>Runs an explicit test in a process of its own, because it needs what a whole process shares.</summary>
internal static class ChildTest
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    /// <summary>Runs it with an environment variable.</summary>
    public static Task<(int ExitCode, string Output)> RunAsync(Type tests, string method, (string Name, string Value) variable) => RunAsync(Command(tests, method, variable));

    /// <summary>Starts it with an environment variable. The caller ends the process.</summary>
    public static Process Start(Type tests, string method, (string Name, string Value) variable) => Process.Start(Command(tests, method, variable))!;

    /// <summary>Starts it as <see cref="Start"/> does, with pipes to its input and output.</summary>
    public static Process StartWithPipes(Type tests, string method, (string Name, string Value) variable)
    {
        var start = Command(tests, method, variable);
        (start.RedirectStandardInput, start.RedirectStandardOutput) = (true, true);
        return Process.Start(start)!;
    }

    /// <summary>Sends a signal, such as STOP, to a process.</summary>
    public static async Task SignalAsync(Process process, string signal)
    {
        using var kill = Process.Start("kill", [$"-{signal}", $"{process.Id}"]);
        await kill.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.Equal(0, kill.ExitCode);
    }

    /// <summary>Runs it with so many descriptors, which a Unix shell limits.</summary>
    public static Task<(int ExitCode, string Output)> RunAsync(Type tests, string method, int descriptors) => RunAsync(new ProcessStartInfo(
        "/bin/sh", ["-c", $"ulimit -n {descriptors}; exec dotnet exec \"$0\" -explicit only -method \"$1\"", Program, $"{tests.FullName}.{method}"]));

    private static string Program => Path.Combine(AppContext.BaseDirectory, "Gossip.Tests.dll");

    private static ProcessStartInfo Command(Type tests, string method, (string Name, string Value) variable)
    {
        var start = new ProcessStartInfo("dotnet", ["exec", Program, "-explicit", "only", "-method", $"{tests.FullName}.{method}"]);
        start.Environment[variable.Name] = variable.Value;
        return start;
    }

    private static async Task<(int ExitCode, string Output)> RunAsync(ProcessStartInfo start)
    {
        (start.RedirectStandardOutput, start.RedirectStandardError) = (true, true);
        using var process = Process.Start(start)!;
        try
        {
            using var patience = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
            patience.CancelAfter(Patience);
            var output = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(patience.Token), process.StandardError.ReadToEndAsync(patience.Token));
            await process.WaitForExitAsync(patience.Token);
            return (process.ExitCode, string.Concat(output));
        }
        finally
        {
            if (!process.HasExited)
            {
                process.Kill(entireProcessTree: true);
            }
        }
    }
}
