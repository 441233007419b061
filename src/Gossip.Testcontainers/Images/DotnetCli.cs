using System.Diagnostics;

namespace Gossip.Testcontainers;

/// <summary>Runs the .NET SDK on a project.</summary>
internal static class DotnetCli
{
    public static ProcessStartInfo Describe(string command, string project, IEnumerable<string> arguments)
    {
        // A build server would outlive the command, and keep its output open.
        var start = new ProcessStartInfo("dotnet", [command, project, "--disable-build-servers", .. arguments])
        {
            WorkingDirectory = Path.GetDirectoryName(project),
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };

        // `dotnet test` sets these to its own SDK, and the project may use another one.
        start.Environment.Remove("MSBuildSDKsPath");
        start.Environment.Remove("MSBuildExtensionsPath");
        return start;
    }

    /// <summary>Runs a command, and returns its output.</summary>
    /// <exception cref="SiloClusterException">The command has failed.</exception>
    public static async Task<string> RunAsync(ProcessStartInfo start, CancellationToken cancellationToken)
    {
        var run = await Process.RunAndCaptureTextAsync(start, cancellationToken).ConfigureAwait(false);
        cancellationToken.ThrowIfCancellationRequested();
        return run.ExitStatus.ExitCode == 0
            ? run.StandardOutput
            : throw new SiloClusterException($"`dotnet {start.ArgumentList[0]}` failed for {start.ArgumentList[1]}:\n{run.StandardOutput}{run.StandardError}");
    }
}
