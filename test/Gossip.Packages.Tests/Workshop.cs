using System.Diagnostics;
using Gossip.Tests;
using Xunit;

namespace Gossip.Packages.Tests;

/// <summary>
/// A folder outside the checkout for new projects, with an empty package cache of its own.
/// Its package sources are those of the machine, and the packages of this checkout.
/// </summary>
public sealed class Workshop : IDisposable
{
    /// <summary>Only keeps a test from hanging: a first restore downloads whole runtimes, and builds give way to other tests.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(50);

    /// <summary>The folder with the packages of this checkout, if <c>.ci/run</c> has made them already.</summary>
    private static readonly string? Packed = Environment.GetEnvironmentVariable("GOSSIP_PACKAGES");

    private readonly string _root = Directory.CreateTempSubdirectory("gossip-packages-").FullName;
    private readonly Lazy<Task> _packing;
    private readonly string _compiler = $"gossip-{Guid.NewGuid():N}";
    private int _folders;

    /// <summary>The folder with the packages of this checkout.</summary>
    internal string Packages { get; private set; } = "";

    /// <summary>The version that packing has given them.</summary>
    internal string Version => Path.GetFileNameWithoutExtension(Directory.GetFiles(Packages, "Orleans.Gossip.0.*.nupkg").Single())["Orleans.Gossip.".Length..];

    public Workshop() => _packing = new Lazy<Task>(PackAsync);

    /// <summary>Makes the packages of this checkout, once.</summary>
    public Task WithPackagesAsync() => _packing.Value;

    public void Dispose()
    {
        using (var shutdown = Process.Start("dotnet", ["exec", Build.CompilerServer, "-shutdown", $"-pipename:{_compiler}"]))
        {
            shutdown.WaitForExit();
        }

        // Git makes its objects read-only, and Windows refuses to delete such files.
        foreach (var file in new DirectoryInfo(_root).EnumerateFiles("*", SearchOption.AllDirectories)
            .Where(static file => OperatingSystem.IsWindows() && file.IsReadOnly))
        {
            file.IsReadOnly = false;
        }

        Directory.Delete(_root, recursive: true);
    }

    /// <summary>Whether a program is on PATH.</summary>
    internal static bool HasProgram(string name) => $"{Environment.GetEnvironmentVariable("PATH")}".Split(Path.PathSeparator)
        .Any(folder => File.Exists(Path.Combine(folder, OperatingSystem.IsWindows() ? $"{name}.exe" : name)));

    internal string NewFolder() => Directory.CreateDirectory(Path.Combine(_root, $"{++_folders}")).FullName;

    /// <summary>Runs a program to its end, and returns its output. The test fails when the program does.</summary>
    internal static Task<string> RunAsync(string folder, string program, params string[] arguments) =>
        RunAsync(new ProcessStartInfo(program, arguments) { WorkingDirectory = folder }, isPatient: false);

    /// <summary>Runs a command of the SDK with the workshop's package cache, and returns its output. The test fails when the command does.</summary>
    internal Task<string> SdkAsync(string folder, params string[] arguments)
    {
        var start = Sdk(folder, arguments);
        start.Environment["NUGET_PACKAGES"] = Path.Combine(_root, "cache");
        start.Environment["NUGET_FALLBACK_PACKAGES"] = Build.PackageCache; // only read, so that no dependency is downloaded and verified again
        start.Environment["RunAnalyzers"] = "false"; // the checkout's own build runs them
        return RunAsync(start, isPatient: true);
    }

    /// <summary>Runs a command of the SDK that may fail, with the analyzers that the project chooses.</summary>
    internal async Task<(int ExitCode, string Output)> TrySdkAsync(string folder, params string[] arguments)
    {
        var (exitCode, output, errors) = await TestProcess.RunAsync(Sdk(folder, arguments), patience: Patience);
        return (exitCode, output + errors);
    }

    private async Task PackAsync()
    {
        var packages = Packages = Packed ?? NewFolder();
        await File.WriteAllTextAsync(
            Path.Combine(_root, "nuget.config"),
            $"""<configuration><packageSources><add key="gossip" value="{packages}" /></packageSources></configuration>""");

        if (Packed is null)
        {
            // With the user's package cache: the projects of the checkout remember where it is.
            await RunAsync(Sdk(Build.Checkout, ["pack", "Orleans.Gossip.sln", "-c", "Release", "-o", packages]), isPatient: true);
        }
    }

    private ProcessStartInfo Sdk(string folder, string[] arguments)
    {
        var start = new ProcessStartInfo("dotnet", arguments) { WorkingDirectory = folder };

        // The SDK of the test command sets these variables to its own location, and a new project may use another SDK.
        foreach (var name in start.Environment.Keys.Where(static name => name.StartsWith("MSBuild", StringComparison.OrdinalIgnoreCase)).ToArray())
        {
            start.Environment.Remove(name);
        }

        // No server of the build outlives the tests. They share a compiler of their own, because starting one costs more than most projects do.
        start.Environment["MSBUILDDISABLENODEREUSE"] = "1";
        start.Environment["UseSharedCompilation"] = "true";
        start.Environment.TryAdd("SharedCompilationId", _compiler); // .ci/run has one that is warm
        return start;
    }

    /// <param name="start">The program.</param>
    /// <param name="isPatient">Whether it gets only the processor time that others leave. Builds do, because nodes of other tests have deadlines.</param>
    private static async Task<string> RunAsync(ProcessStartInfo start, bool isPatient)
    {
        var command = $"{start.FileName} {string.Join(' ', start.ArgumentList)}";
        if (isPatient && !OperatingSystem.IsWindows())
        {
            start.ArgumentList.Insert(0, start.FileName);
            start.ArgumentList.Insert(0, "-n12"); // above the simulations of .ci/run, which nothing else waits for
            start.FileName = "nice";
        }

        var (exitCode, output, errors) = await TestProcess.RunAsync(start, patience: Patience);
        Assert.True(exitCode == 0, $"{command} failed with {exitCode}:\n{output}{errors}");
        return output;
    }
}
