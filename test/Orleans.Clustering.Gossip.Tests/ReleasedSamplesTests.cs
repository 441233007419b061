using System.Diagnostics;
using System.Formats.Tar;
using Gossip.Tests;
using Gossip.Tests.Wire;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Programs that were written for versions 0.1 and 0.4 to 0.6 compile with this version. Old names only cause warnings.</summary>
[Long]
[Full]
public class ReleasedSamplesTests
{
    private const string Shared = "Shared";

    /// <summary>
    /// The namespace that their projects import, and an alias, because most of them do not import the namespaces of Orleans as this compilation does.
    /// </summary>
    private const string Usings = $"global using Samples; global {Alias}";

    private const string Alias = "using ClusterMember = Gossip.ClusterMember;";

    /// <summary>Samples that need a source generator, a script's directives, or packages that these tests lack.</summary>
    private static readonly string[] LeftOut = ["Backup", "Observability", "OrleansAspire", "Script", "UnitTests", "UserMessages", "WebFarm"];

    [Theory]
    [InlineData("aaeff4e")]
    [InlineData("e6051433")]
    [InlineData("b48185ed")]
    [InlineData("5d15f8a9")]
    [InlineData("89310ef3")]
    [InlineData("22ef1546")]
    [InlineData("8eea0a82")]
    [InlineData("ea7afca1")]
    [InlineData("0fecc956")]
    public async Task Samples_of_the_released_version_compile_with_this_library(string commit)
    {
        var files = await ReadAsync(commit);
        var shared = files.Where(static file => file.Folder == Shared).ToList();
        var samples = files.Where(static file => file.Folder != Shared && !LeftOut.Contains(file.Folder)).GroupBy(static file => file.Folder).ToList();

        // 0.7 has merged some.
        Assert.True(
            samples.Count >= (commit is "89310ef3" or "22ef1546" or "8eea0a82" or "ea7afca1" or "0fecc956" ? 10 : 11),
            $"There are only {samples.Count} samples.");
        var errors = samples.SelectMany(sample => Compiler.Errors(
            [.. sample.UnionBy(shared, static file => file.Name).Select(static file => Compiler.Parse(WithoutAlias(file.Text))), Compiler.Parse(Usings)])
            .Select(error => $"{sample.Key}: {error}")).ToList();
        Assert.True(errors.Count == 0, string.Join(Environment.NewLine, errors));
    }

    /// <summary>A file may not repeat a global alias.</summary>
    private static string WithoutAlias(string text) => text.Replace($"\n{Alias}", "\n", StringComparison.Ordinal);

    /// <summary>Reads the source files of the samples out of the history of this repository.</summary>
    private static async Task<List<(string Folder, string Name, string Text)>> ReadAsync(string commit)
    {
        using var git = Process.Start(new ProcessStartInfo("git", ["-C", RepositoryFile.Folder, "archive", commit, "samples"])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        })!;
        using var archive = new MemoryStream();
        await git.StandardOutput.BaseStream.CopyToAsync(archive, TestContext.Current.CancellationToken);
        await git.WaitForExitAsync(TestContext.Current.CancellationToken);
        Skipping.Unless(git.ExitCode == 0, $"This copy of the source has no commit {commit}. Clone the repository with its history.");

        archive.Position = 0;
        using var entries = new TarReader(archive);
        List<(string, string, string)> files = [];
        while (entries.GetNextEntry() is { } entry)
        {
            // The files in "Without…" stand in for Orleans where a package feed lacks it.
            if (entry.Name.EndsWith(".cs", StringComparison.Ordinal) && !entry.Name.Contains("/Without", StringComparison.Ordinal))
            {
                using var reader = new StreamReader(entry.DataStream!);
                files.Add((entry.Name.Split('/')[1], Path.GetFileName(entry.Name), reader.ReadToEnd()));
            }
        }

        return files;
    }
}
