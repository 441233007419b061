using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests.Architecture;

public sealed class LineLengthTests
{
    private const int MaxLength = 160;

    [Fact]
    public void Lines_of_the_product_fit_a_wide_editor()
    {
        var source = Path.Combine(RepositoryFile.Folder, "src");
        var files = Directory.GetFiles(source, "*.cs", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(source, file))
            .Where(static file => !file.Split(Path.DirectorySeparatorChar).Contains("obj", StringComparer.Ordinal))
            .ToList();

        Assert.NotEmpty(files);
        Assert.Empty(
            from file in files
            from line in File.ReadLines(Path.Combine(source, file)).Index()
            where line.Item.Length > MaxLength
            select $"{file}:{line.Index + 1}");
    }
}
