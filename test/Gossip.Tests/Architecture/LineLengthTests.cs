using Gossip.Tests.Wire;
using Xunit;

namespace Gossip.Tests.Architecture;

public sealed class LineLengthTests
{
    private const int MaxLength = 160;

    [Theory]
    [InlineData("src")]
    [InlineData("test")]
    public void Lines_fit_a_wide_editor(string folder)
    {
        var source = Path.Combine(RepositoryFile.Folder, folder);
        var files = Directory.GetFiles(source, "*.cs", SearchOption.AllDirectories)
            .Select(file => Path.GetRelativePath(source, file))
            .Where(static file => !file.Split(Path.DirectorySeparatorChar).Any(static part => part is "bin" or "obj"))
            .ToList();

        Assert.NotEmpty(files);
        Assert.Empty(
            from file in files
            from line in File.ReadLines(Path.Combine(source, file)).Index()
            where line.Item.Length > MaxLength
            select $"{file}:{line.Index + 1}");
    }
}
