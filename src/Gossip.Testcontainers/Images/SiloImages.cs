using System.Collections.Concurrent;

namespace Gossip.Testcontainers;

/// <summary>Finds the image of each of a cluster's programs. It builds a project once, and follows the updates of a whole program. Thread-safe.</summary>
internal sealed class SiloImages(DockerEngine engine)
{
    private readonly ConcurrentDictionary<string, string> _latest = new(StringComparer.Ordinal);

    /// <summary>Gets the text by which silos of the same program are known, whatever their version is by now.</summary>
    public static string ProgramOf(SiloImage image) => image.Project ?? image.Image!;

    public async Task<string> GetAsync(SiloImage image, CancellationToken cancellationToken)
    {
        var program = ProgramOf(image);
        if (_latest.TryGetValue(program, out var known))
        {
            return known;
        }

        var built =
            image.Project is null ? program : await ProjectImage.BuildAsync(engine, image.Project, image.Image, cancellationToken).ConfigureAwait(false);
        return _latest.GetOrAdd(program, built);
    }

    public void OnUpdated(string program, string image) => _latest[program] = image;
}
