using System.Diagnostics;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests.Compatibility;

/// <summary>A program of the folder test, built in the source of a released commit, which comes out of this repository's own history.</summary>
internal sealed class ReleasedSource : IDisposable
{
    private readonly string _project;
    private readonly string _folder = Directory.CreateTempSubdirectory("gossip-release-").FullName;

    private ReleasedSource(string project) => _project = project;

    public string Assembly => Path.Combine(_folder, "test", _project, "bin", "Debug", "net10.0", _project + ".dll");

    /// <summary>Skips the test where the history is not there.</summary>
    public static async Task<ReleasedSource> BuildAsync(string commit, string project = "Gossip.Compatibility")
    {
        var root = RepositoryFile.Folder;
        var (exitCode, output) = await RunAsync("git", "-C", root, "cat-file", "-e", commit + "^{commit}");
        Skipping.Unless(exitCode == 0, $"This copy of the source has no commit {commit}: clone the repository with its history. {output}");
        var source = new ReleasedSource(project);
        try
        {
            await DemandAsync("git", "clone", "--quiet", "--shared", "--no-checkout", root, source._folder);
            await DemandAsync("git", "-C", source._folder, "checkout", "--quiet", commit);
            var program = Directory.CreateDirectory(Path.Combine(source._folder, "test", project)).FullName;
            foreach (var file in new DirectoryInfo(Path.Combine(root, "test", project)).EnumerateFiles())
            {
                file.CopyTo(Path.Combine(program, file.Name), overwrite: true);
            }

            await DemandAsync("dotnet", "build", program, "-maxcpucount:1", "-p:RunAnalyzers=false", "-v:q", "-tl:off");
            return source;
        }
        catch
        {
            source.Dispose();
            throw;
        }
    }

    public void Dispose()
    {
        foreach (var file in new DirectoryInfo(_folder).EnumerateFiles("*", SearchOption.AllDirectories).Where(static file => file.IsReadOnly))
        {
            file.IsReadOnly = false; // those of git, which Windows would not delete
        }

        Directory.Delete(_folder, recursive: true);
    }

    private static async Task DemandAsync(string command, params string[] arguments)
    {
        var (exitCode, output) = await RunAsync(command, arguments);
        Assert.True(exitCode == 0, $"{command} {string.Join(' ', arguments)}: {output}");
    }

    private static async Task<(int ExitCode, string Output)> RunAsync(string command, params string[] arguments)
    {
        var (exitCode, output, errors) = await TestProcess.RunAsync(new ProcessStartInfo(command, arguments), patience: Timeout.InfiniteTimeSpan);
        return (exitCode, output + errors);
    }
}
