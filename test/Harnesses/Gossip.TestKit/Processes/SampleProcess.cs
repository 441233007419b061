using System.Diagnostics;
using Xunit;

namespace Gossip.Tests.Samples;

/// <summary>Starts samples as processes. The test fails if a sample logs an error.</summary>
internal static class SampleProcess
{
    private static readonly string[] ErrorMarks = ["fail: ", "crit: ", "Unhandled exception."];

    public static TestProcess Start(string sample, params string[] arguments) => StartAssembly(PathOf(sample), arguments);

    /// <summary>Starts any built program with the checks of a sample.</summary>
    public static TestProcess StartAssembly(string path, params string[] arguments)
    {
        // A host reads appsettings.json from its working directory, and the folder of the tests has that of another sample.
        var process = TestProcess.Start(new ProcessStartInfo("dotnet", ["exec", path, .. arguments]) { WorkingDirectory = Path.GetDirectoryName(path) });
        process.CheckOutput = output =>
            Assert.False(ErrorMarks.Any(mark => output.Contains(mark, StringComparison.Ordinal)), $"{path} has logged an error:\n{output}");
        return process;
    }

    /// <summary>Gets the built assembly of a sample.</summary>
    public static string PathOf(string sample) => BuiltProgram.Find("samples", sample);

    /// <summary>Runs a sample to its end.</summary>
    public static async Task<(int ExitCode, string Output)> RunAsync(string sample, params string[] arguments)
    {
        await using var process = Start(sample, arguments);
        return (await process.WaitForExitAsync(), process.Output);
    }
}
