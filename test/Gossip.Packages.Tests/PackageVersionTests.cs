using System.Diagnostics;
using System.Formats.Tar;
using Gossip.Tests;
using Xunit;

namespace Gossip.Packages.Tests;

/// <summary>Tests src/PackageVersion.targets with small repositories. One run of MSBuild numbers them all, because its start costs seconds.</summary>
[Real]
public sealed class PackageVersionTests(Workshop workshop) : IClassFixture<Workshop>
{
    private const int Time = 1_700_000_000;

    [Fact]
    [Full]
    public async Task Other_sources_get_another_number()
    {
        Skipping.Unless(Workshop.HasProgram("git"), "git is not installed.");
        var first = workshop.NewFolder();
        await GitAsync(first, Time, "init");
        await CommitAsync(first, Time, "first");

        var later = await CloneAsync(first);
        await CommitAsync(later, Time + 1, "later");
        var otherBranch = await CloneAsync(first);
        await CommitAsync(otherBranch, Time + 2, "same height");
        var sameSecond = await CloneAsync(first);
        await CommitAsync(sameSecond, Time, "same second");
        string shallow = await CloneAsync(later, "--depth=1"), shallowTwin = await CloneAsync(sameSecond, "--depth=1");

        string edited = await CloneAsync(first), editedOtherwise = await CloneAsync(first), added = await CloneAsync(first), built = await CloneAsync(first);
        Write(edited, "src/Code.cs", "one edit");
        Write(editedOtherwise, "src/Code.cs", "another edit");
        Write(added, "src/New.cs", "a new file");
        Write(built, "pack.log", "no source");

        // These lie inside another repository, whose commits must not count.
        string archive = await ArchiveAsync(first, later), archiveOfTwin = await ArchiveAsync(sameSecond, later), builtArchive =
            await ArchiveAsync(first, later);
        Write(builtArchive, "src/obj/Generated.cs", "no source");

        string[] different = [first, later, otherBranch, sameSecond, shallow, edited, editedOtherwise, added, archive, archiveOfTwin];
        var versions = await NumberAsync([.. different, shallowTwin, built, builtArchive]);

        Assert.Equal(new Version(1, 0, Time), versions[first]);
        Assert.Equal(new Version(1, 0, Time + 1), versions[later]);
        Assert.Equal(versions[first], versions[built]);
        Assert.Equal(versions[archive], versions[builtArchive]);
        Assert.Equal(Time + 1, versions[shallow].Build);
        Assert.Equal(Time, versions[archive].Build);
        Assert.True(versions[edited] > versions[otherBranch]);
        Assert.Equal(versions[sameSecond], versions[shallowTwin]);
        Assert.Distinct(different.Select(folder => versions[folder]));
    }

    private static void Write(string folder, string file, string text)
    {
        var path = Path.Combine(folder, file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }

    private static async Task CommitAsync(string folder, int time, string code)
    {
        Write(folder, "src/Code.cs", code);
        await GitAsync(folder, time, "add", ".");
        await GitAsync(folder, time, "-c", "user.name=Test", "-c", "user.email=test@example.com", "-c", "commit.gpgSign=false", "commit", "--message", code);
    }

    private static async Task<string> ArchiveAsync(string repository, string parent)
    {
        var folder = Directory.CreateDirectory(Path.Combine(parent, Path.GetRandomFileName())).FullName;
        await GitAsync(repository, Time, "archive", "--output", $"{folder}.tar", "HEAD");
        await TarFile.ExtractToDirectoryAsync($"{folder}.tar", folder, overwriteFiles: false, TestContext.Current.CancellationToken);
        return folder;
    }

    private static async Task GitAsync(string folder, int time, params string[] arguments)
    {
        var start = new ProcessStartInfo("git", arguments) { WorkingDirectory = folder };
        start.Environment["GIT_COMMITTER_DATE"] = $"{time} +0000";
        var (exitCode, _, errors) = await TestProcess.RunAsync(start);
        Assert.True(exitCode == 0, errors);
    }

    private async Task<string> CloneAsync(string repository, params string[] options)
    {
        var folder = workshop.NewFolder();
        await GitAsync(folder, Time, ["clone", "--no-local", .. options, repository, "."]);
        return folder;
    }

    private async Task<Dictionary<string, Version>> NumberAsync(string[] folders)
    {
        var folder = workshop.NewFolder();
        Write(folder, "Number.proj", $"""
            <Project>
              <Import Project="{Path.Combine(Build.Checkout, "src", "PackageVersion.targets")}" />
              <Target Name="Number">
                <ItemGroup><Folder Include="{string.Join(';', folders)}" /></ItemGroup>
                <GetSourceNumber Root="%(Folder.Identity)"><Output TaskParameter="Number" ItemName="Number" /></GetSourceNumber>
                <WriteLinesToFile File="numbers.txt" Lines="@(Number)" />
              </Target>
            </Project>
            """);
        await workshop.SdkAsync(folder, "msbuild", "-t:Number");
        var numbers = await File.ReadAllLinesAsync(Path.Combine(folder, "numbers.txt"), TestContext.Current.CancellationToken);
        return folders.Zip(numbers).ToDictionary(static pair => pair.First, static pair => Version.Parse($"1.0.{pair.Second}"), StringComparer.Ordinal);
    }
}
