using System.Diagnostics;

namespace Gossip.Tests;

/// <summary>Runs an internal method of a test class in a process of its own, because it needs what a whole process shares.</summary>
internal static class ChildTest
{
    /// <summary>Runs it with an environment variable.</summary>
    public static Task<(int ExitCode, string Output)> RunAsync(Type tests, string method, (string Name, string Value) variable) =>
        RunAsync(Command(tests, method, variable));

    /// <summary>Starts it with an environment variable.</summary>
    public static TestProcess Start(Type tests, string method, (string Name, string Value) variable, Action<string>? onLine = null) =>
        TestProcess.Start(Command(tests, method, variable), onLine);

    /// <summary>Runs it with so many descriptors, which a Unix shell limits.</summary>
    public static Task<(int ExitCode, string Output)> RunAsync(Type tests, string method, int descriptors) => RunAsync(new ProcessStartInfo(
        "/bin/sh", ["-c", $"ulimit -n {descriptors}; exec dotnet exec \"$0\" child \"$1\" \"$2\"", Program, tests.FullName!, method]));

    private static string Program => Path.Combine(AppContext.BaseDirectory, "Gossip.Tests.dll");

    private static ProcessStartInfo Command(Type tests, string method, (string Name, string Value) variable)
    {
        var start = new ProcessStartInfo("dotnet", ["exec", Program, "child", tests.FullName!, method]);
        start.Environment[variable.Name] = variable.Value;
        return start;
    }

    private static async Task<(int ExitCode, string Output)> RunAsync(ProcessStartInfo start)
    {
        var (exitCode, output, errors) = await TestProcess.RunAsync(start);
        return (exitCode, output + errors);
    }
}
