using System.Diagnostics;
using System.Text.Json;
using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Images;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Testcontainers;

/// <summary>Builds an image from a project's present sources.</summary>
internal static class ProjectImage
{
    /// <summary>Builds share the folders bin and obj, so parallel tests take turns.</summary>
    private static readonly SemaphoreSlim Turn = new(1);

    /// <summary>The output must run on the base image's runtime, whatever the test's machine is.</summary>
    private static readonly string[] Portable = ["-p:UseAppHost=false", "-p:SelfContained=false", "-p:PublishSingleFile=false", "-p:PublishReadyToRun=false"];

    public static string Find(string project)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(project);
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
        {
            var path = Path.GetFullPath(project, folder.FullName);
            var candidates = Directory.Exists(path) ? Directory.GetFiles(path, "*.??proj") : [path];
            if (candidates is [var file] && file.EndsWith("proj", StringComparison.OrdinalIgnoreCase) && File.Exists(file))
            {
                return file;
            }
        }

        throw new FileNotFoundException(
            $"No project was found at '{project}', from {AppContext.BaseDirectory} or a folder above it. Name a project file, or a folder with only one.");
    }

    public static async Task<string> BuildAsync(DockerEngine engine, string project, string? baseImage, CancellationToken cancellationToken)
    {
        var context = Directory.CreateTempSubdirectory("gossip-image-");
        try
        {
            await RunSdkAsync("publish", project, ["--output", Path.Combine(context.FullName, "app")], cancellationToken).ConfigureAwait(false);
            string[] query = ["-t:ComputeContainerBaseImage", "-getProperty:ContainerBaseImage,TargetFileName"];
            using var answer = JsonDocument.Parse(await RunSdkAsync("msbuild", project, query, cancellationToken).ConfigureAwait(false));
            var properties = answer.RootElement.GetProperty("Properties");
            baseImage ??= properties.GetProperty("ContainerBaseImage").GetString();

            // With the label, parallel builds share no layer that one of them could remove.
            var name = DockerEngine.NewName();
            var dockerfile = $"""
                FROM {baseImage}
                LABEL orleans.gossip.image={name}
                WORKDIR /app
                COPY app/ .
                ENTRYPOINT ["dotnet", {properties.GetProperty("TargetFileName").GetRawText()}]
                """;
            await File.WriteAllTextAsync(Path.Combine(context.FullName, "Dockerfile"), dockerfile, cancellationToken).ConfigureAwait(false);
            var builder = new ImageFromDockerfileBuilder().WithName(name).WithDockerfileDirectory(context.FullName).WithLogger(NullLogger.Instance);
            var image = builder.Build();
            engine.Own(new Removal(image));
            await image.CreateAsync(cancellationToken).ConfigureAwait(false);
            return name;
        }
        finally
        {
            context.Delete(recursive: true);
        }
    }

    private static async Task<string> RunSdkAsync(string command, string project, string[] arguments, CancellationToken cancellationToken)
    {
        // A build server would outlive the command, and keep its output open.
        var start = new ProcessStartInfo("dotnet", [command, project, "--disable-build-servers", .. Portable, .. arguments])
        {
            WorkingDirectory = Path.GetDirectoryName(project),
            UseShellExecute = false,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };

        // `dotnet test` sets these to its own SDK, and the project may use another one.
        start.Environment.Remove("MSBuildSDKsPath");
        start.Environment.Remove("MSBuildExtensionsPath");
        await Turn.WaitAsync(cancellationToken).ConfigureAwait(false);
        try
        {
            using var process = Process.Start(start)!;
            using var killing = cancellationToken.Register(() => process.Kill(entireProcessTree: true));
            var texts = await Task.WhenAll(
                process.StandardOutput.ReadToEndAsync(CancellationToken.None),
                process.StandardError.ReadToEndAsync(CancellationToken.None)).ConfigureAwait(false);
            await process.WaitForExitAsync(CancellationToken.None).ConfigureAwait(false);
            cancellationToken.ThrowIfCancellationRequested();
            return process.ExitCode == 0 ? texts[0] : throw new SiloClusterException($"`dotnet {command}` failed for {project}:\n{string.Concat(texts)}");
        }
        finally
        {
            Turn.Release();
        }
    }

    /// <summary>Disposing an image of Testcontainers leaves it in the engine.</summary>
    private sealed class Removal(IFutureDockerImage image) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync()
        {
            await image.DeleteAsync().ConfigureAwait(false);
            await image.DisposeAsync().ConfigureAwait(false);
        }
    }
}
