using System.Diagnostics;
using System.Formats.Tar;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace Gossip.Testcontainers;

/// <summary>What starts a published project.</summary>
internal enum LaunchCommand
{
    /// <summary>The base image's <c>dotnet</c>. The output runs there, whatever the test's machine is.</summary>
    Dotnet,

    /// <summary>An executable for Linux, which uses the base image's runtime.</summary>
    Executable,

    /// <summary>An executable for Linux, which brings its runtime.</summary>
    SelfContained,
}

/// <summary>The output of <c>dotnet publish</c>. It serves all clusters of the test process, until the project changes.</summary>
internal sealed class PublishedProject(FileStream archive, ProjectProperties properties, ProjectSources sources)
{
    /// <summary>The SDK's error for a project with several target frameworks.</summary>
    private const string NoFrameworkChosen = "NETSDK1129";

    /// <summary>Builds share the folders bin and obj, so parallel tests take turns.</summary>
    private static readonly SemaphoreSlim Turn = new(1);

    private static readonly Dictionary<(string Project, LaunchCommand Launcher), PublishedProject> Cache = [];

    /// <summary>These need the tools of the target machine, or would push an image. Orleans supports neither trimming nor native AOT.</summary>
    private static readonly string[] TurnedOff = ["PublishSingleFile", "PublishReadyToRun", "PublishTrimmed", "PublishAot", "EnableSdkContainerSupport"];

    private FileStream Archive => archive;

    private ProjectProperties Properties => properties;

    private ProjectSources Sources => sources;

    /// <summary>Puts the project's output into an existing folder.</summary>
    public static async Task<ProjectProperties> CopyAsync(string project, LaunchCommand launcher, string folder, CancellationToken cancellationToken)
    {
        await Turn.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            if (Cache.TryGetValue((project, launcher), out var published) && !published.Sources.AreUnchanged)
            {
                Cache.Remove((project, launcher));
                await published.Archive.DisposeAsync().ConfigureAwait(false);
                published = null;
            }

            published ??= await PublishAsync(project, launcher, cancellationToken).ConfigureAwait(false);
            Cache[(project, launcher)] = published;
            published.Archive.Position = 0;
            await TarFile.ExtractToDirectoryAsync(published.Archive, folder, overwriteFiles: true, cancellationToken).ConfigureAwait(false);
            return published.Properties;
        }
        finally
        {
            Turn.Release();
        }
    }

    private static async Task<PublishedProject> PublishAsync(string project, LaunchCommand launcher, CancellationToken cancellationToken)
    {
        var work = Directory.CreateTempSubdirectory("gossip-publish-");
        try
        {
            var output = work.CreateSubdirectory("app").FullName;
            var answer = Path.Combine(work.FullName, "answer.json");
            string[] arguments =
            [
                "--output", output, $"-getResultOutputFile:{answer}", .. ProjectProperties.Query, .. TurnedOff.Select(
                    static property => $"-p:{property}=false"),
                .. await DescribeAsync(launcher, project, cancellationToken).ConfigureAwait(false),
            ];
            var publish = DotnetCli.Describe("publish", project, arguments);
            ProjectSources.Record(publish, work);
            await RunPublishAsync(project, publish, cancellationToken).ConfigureAwait(false);
            var properties = new ProjectProperties(JsonElement.Parse(await File.ReadAllTextAsync(answer, cancellationToken).ConfigureAwait(false)));
            var sources = new ProjectSources(work);
            return new PublishedProject(Pack(output), properties, sources);
        }
        finally
        {
            work.Delete(recursive: true);
        }
    }

    private static async Task<string[]> DescribeAsync(LaunchCommand launcher, string project, CancellationToken cancellationToken)
    {
        string[] dependent = ["-p:SelfContained=false", "-p:PublishSelfContained=false"];
        if (launcher == LaunchCommand.Dotnet)
        {
            return [.. dependent, "-p:UseAppHost=false"];
        }

        var named = await ReadAsync(project, "RuntimeIdentifier", cancellationToken).ConfigureAwait(false);
        var architecture = RuntimeInformation.OSArchitecture == Architecture.Arm64 ? "arm64" : "x64";
        var runtime = named.StartsWith("linux", StringComparison.Ordinal) ? named : $"linux-{architecture}";
        return launcher == LaunchCommand.Executable ? [.. dependent, "--runtime", runtime] : ["--self-contained", "-p:UseAppHost=true", "--runtime", runtime];
    }

    /// <summary>Of several target frameworks, it takes that of the test, or else the last one.</summary>
    private static async Task RunPublishAsync(string project, ProcessStartInfo publish, CancellationToken cancellationToken)
    {
        try
        {
            await DotnetCli.RunAsync(publish, cancellationToken).ConfigureAwait(false);
        }
        catch (SiloClusterException e) when (e.Message.Contains(NoFrameworkChosen, StringComparison.Ordinal))
        {
            var list = await ReadAsync(project, "TargetFrameworks", cancellationToken).ConfigureAwait(false);
            var frameworks = list.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
            var own = FormattableString.Invariant($"net{Environment.Version.Major}.0");
            var framework = frameworks.Contains(own, StringComparer.Ordinal) ? own : frameworks[^1];
            publish.ArgumentList.Add($"--framework={framework}");
            await DotnetCli.RunAsync(publish, cancellationToken).ConfigureAwait(false);
        }
    }

    private static async Task<string> ReadAsync(string project, string property, CancellationToken cancellationToken)
    {
        var query = DotnetCli.Describe("msbuild", project, ["-p:Configuration=Release", $"-getProperty:{property}"]);
        var value = await DotnetCli.RunAsync(query, cancellationToken).ConfigureAwait(false);
        return value.Trim();
    }

    /// <summary>The file has no name once it is open, so it ends with the process, even with one that is killed.</summary>
    private static FileStream Pack(string folder)
    {
        var path = Path.GetTempFileName();
        var file = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.Delete);
        File.Delete(path);
        TarFile.CreateFromDirectory(folder, file, includeBaseDirectory: false);
        return file;
    }
}
