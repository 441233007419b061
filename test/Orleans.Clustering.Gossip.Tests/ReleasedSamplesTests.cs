using System.Diagnostics;
using System.Formats.Tar;
using Gossip.Tests;
using Gossip.Tests.Compatibility;
using Gossip.Tests.Wire;
using Microsoft.CodeAnalysis.CSharp.Syntax;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>The samples of the last release compile with this version.</summary>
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
    private static readonly string[] LeftOut = ["Observability", "OrleansAspire", "Script", "UnitTests", "WebFarm"];

    [Fact]
    public async Task Samples_of_the_last_release_compile_with_this_library()
    {
        var files = await ReadAsync(ReleasedSource.Last);
        var shared = files.Where(static file => file.Folder == Shared).ToList();
        var samples = files.Where(static file => file.Folder != Shared && !LeftOut.Contains(file.Folder)).GroupBy(static file => file.Folder).ToList();

        Assert.True(samples.Count >= 10, $"There are only {samples.Count} samples.");

        var errors = samples.SelectMany(sample => Compiler.Errors(
            [.. sample.UnionBy(shared, static file => file.Name).Select(static file => Parse(file.Text)), Compiler.Parse(Usings)])
            .Select(error => $"{sample.Key}: {error}")).ToList();
        Assert.True(errors.Count == 0, string.Join(Environment.NewLine, errors));
    }

    private static CompilationUnitSyntax Parse(string text) => Compiler.Parse(WithoutAlias(text));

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
            if (entry.Name.EndsWith(".cs", StringComparison.Ordinal))
            {
                using var reader = new StreamReader(entry.DataStream!);
                files.Add((entry.Name.Split('/')[1], Path.GetFileName(entry.Name), reader.ReadToEnd()));
            }
        }

        return files;
    }
}
