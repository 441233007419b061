namespace Gossip.Testcontainers;

/// <summary>The program of a silo that does not run the cluster's own: an image, or a project from which the cluster builds one.</summary>
public sealed class SiloImage
{
    /// <summary>Names an image.</summary>
    /// <param name="image">The name of the image, such as <c>match:1.4</c>.</param>
    public SiloImage(string image)
        : this(image, project: null) => ArgumentException.ThrowIfNullOrWhiteSpace(image);

    private SiloImage(string? image, string? project)
    {
        Image = image;
        Project = project;
    }

    /// <summary>The image. With a project, its base image, or null for the default.</summary>
    internal string? Image { get; }

    /// <summary>The full path of the project file, or null.</summary>
    internal string? Project { get; }

    /// <summary>Names a project, which the cluster builds as <see cref="SiloClusterBuilder.FromProject"/> describes.</summary>
    /// <inheritdoc cref="SiloClusterBuilder.FromProject"/>
    public static SiloImage FromProject(string project, string? baseImage = null) => new(baseImage, ProjectImage.Find(project));
}
