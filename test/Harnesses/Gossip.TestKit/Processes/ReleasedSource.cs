using System.Diagnostics;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests.Compatibility;

/// <summary>
/// Builds a program of the folder test/Programs in the source of a released commit, which comes out of this repository's own history. A commit never changes,
/// so its build stays on the machine for later runs.
/// </summary>
internal static class ReleasedSource
{
    /// <summary>The commit of the last release, 0.14. Only its programs and nodes must work with this version.</summary>
    public const string Last = "b8fd9230";

    private static readonly TimeSpan LockPause = TimeSpan.FromMilliseconds(200);

    private static string Builds => Environment.GetEnvironmentVariable("GOSSIP_RELEASE_BUILDS") ?? Path.Combine(
        Environment.GetEnvironmentVariable("XDG_CACHE_HOME") ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".cache"),
        "orleans-gossip");

    /// <summary>Returns the path of the program's assembly. Skips the test where the history is not there.</summary>
    public static async Task<string> BuildAsync(string commit, string project = "Gossip.Compatibility")
    {
        var (exitCode, hash) = await RunAsync("git", "-C", RepositoryFile.Folder, "rev-parse", "--verify", commit + "^{commit}");
        Skipping.Unless(exitCode == 0, $"This copy of the source has no commit {commit}: clone the repository with its history. {hash}");
        var source = Path.Combine(Directory.CreateDirectory(Builds).FullName, hash[..8]);
        var files = ListFiles(project);
        var program = Path.Combine(source, "test", "Programs", $"{project}-{HashOf(files)}");
        var mark = Path.Combine(program, "bin", "complete");
        await using var turn = await LockAsync(source + ".lock");
        if (!File.Exists(mark))
        {
            await ExtractAsync(commit, source);
            Copy(files, program);
            string[] properties = ["-p:RunAnalyzers=false", "-p:RollForward=Major", $"-p:Commit={commit}"];
            await DemandAsync("dotnet", ["build", program, "-maxcpucount:1", "-v:q", "-tl:off", .. properties]);
            await File.WriteAllTextAsync(mark, "");
        }

        var framework = Directory.GetDirectories(Path.Combine(program, "bin", "Debug")).Single();
        return Path.Combine(framework, project + ".dll");
    }

    /// <summary>Lists the sources of a project, by their paths within it.</summary>
    private static SortedDictionary<string, string> ListFiles(string project)
    {
        var folder = Path.Combine(RepositoryFile.Folder, "test", "Programs", project);
        var files = Directory.GetFiles(folder, "*", SearchOption.AllDirectories)
            .Select(file => KeyValuePair.Create(Path.GetRelativePath(folder, file), file))
            .Where(static file => file.Key.Split(Path.DirectorySeparatorChar)[0] is not ("bin" or "obj"));
        return new(files.ToDictionary(StringComparer.Ordinal), StringComparer.Ordinal);
    }

    private static string HashOf(SortedDictionary<string, string> files)
    {
        var text = string.Concat(files.Select(static file => file.Key + File.ReadAllText(file.Value)));
        return Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)))[..8];
    }

    private static void Copy(SortedDictionary<string, string> files, string folder)
    {
        foreach (var (name, file) in files)
        {
            var copy = Path.Combine(folder, name);
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy, overwrite: true);
        }
    }

    private static async Task ExtractAsync(string commit, string folder)
    {
        if (Directory.Exists(folder))
        {
            return;
        }

        var (archive, part) = (folder + ".zip", folder + ".part");
        await DemandAsync("git", "-C", RepositoryFile.Folder, "archive", "--format=zip", "-0", "--output", archive, commit);
        await ZipFile.ExtractToDirectoryAsync(archive, part, overwriteFiles: true);
        File.Delete(archive);
        Directory.Move(part, folder);
    }

    /// <summary>Waits for other tests that build in the same source, also in other processes.</summary>
    private static async Task<FileStream> LockAsync(string path)
    {
        while (true)
        {
            try
            {
                return new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            }
            catch (IOException) when (File.Exists(path))
            {
                await Task.Delay(LockPause, TestContext.Current.CancellationToken);
            }
        }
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
