using DotNet.Testcontainers.Builders;
using DotNet.Testcontainers.Images;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Testcontainers;

/// <summary>Builds an image from a project's present sources.</summary>
internal static class ProjectImage
{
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
        var (image, properties) = await BuildAsync(engine, project, baseImage, LaunchCommand.Dotnet, cancellationToken).ConfigureAwait(false);
        var hasRuntime = await engine.HasProgramAsync(image, "dotnet", cancellationToken).ConfigureAwait(false);
        if (hasRuntime && !properties.HasOwnCommand)
        {
            return image;
        }

        var launcher = hasRuntime ? LaunchCommand.Executable : LaunchCommand.SelfContained;
        baseImage ??= properties.Property("ContainerBaseImage");
        (image, _) = await BuildAsync(engine, project, baseImage, launcher, cancellationToken).ConfigureAwait(false);
        return image;
    }

    private static async Task<(string Image, ProjectProperties Facts)> BuildAsync(
        DockerEngine engine, string project, string? baseImage, LaunchCommand launcher, CancellationToken cancellationToken)
    {
        var context = Directory.CreateTempSubdirectory("gossip-image-");
        try
        {
            var output = context.CreateSubdirectory(Dockerfile.OutputFolder).FullName;
            var properties = await PublishedProject.CopyAsync(project, launcher, output, cancellationToken).ConfigureAwait(false);
            var name = DockerEngine.NewName();
            var dockerfile = new Dockerfile(name, baseImage ?? properties.Property("ContainerBaseImage"), properties, launcher);
            await File.WriteAllTextAsync(Path.Combine(context.FullName, "Dockerfile"), dockerfile.ToString(), cancellationToken).ConfigureAwait(false);

            using var creation = new CreationToken(cancellationToken);
            var builder = new ImageFromDockerfileBuilder()
                .WithName(name)
                .WithDockerfileDirectory(context.FullName)
                .WithLogger(NullLogger.Instance)
                .WithCreateParameterModifier(_ => creation.Begin());
            var image = dockerfile.Arguments.Aggregate(builder, static (all, next) => all.WithBuildArgument(next.Key, next.Value)).Build();
            var removal = new Removal(engine, name, image);
            engine.Own(removal);
            await image.CreateAsync(creation.Token).ConfigureAwait(false);
            removal.IsBuilt = true;
            cancellationToken.ThrowIfCancellationRequested();
            return (name, properties);
        }
        finally
        {
            context.Delete(recursive: true);
        }
    }

    /// <summary>Disposing an image of Testcontainers leaves it in the engine. A failed build leaves its last layer, which only the label finds.</summary>
    private sealed class Removal(DockerEngine engine, string name, IFutureDockerImage image) : IAsyncDisposable
    {
        public bool IsBuilt { get; set; }

        public async ValueTask DisposeAsync()
        {
            await image.DeleteAsync().ConfigureAwait(false);
            await image.DisposeAsync().ConfigureAwait(false);
            if (IsBuilt)
            {
                return; // an image that the test has built on this one inherits the label
            }

            var remains = await engine.Api.Images.ListImagesAsync(new() { Filters = DockerEngine.WithLabel(Dockerfile.Label, name) }).ConfigureAwait(false);
            foreach (var layer in remains.Where(static each => each.RepoTags is null or [] or ["<none>:<none>"]))
            {
                Task deletion = engine.Api.Images.DeleteImageAsync(layer.ID, new() { Force = true });
                await deletion.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    }
}
