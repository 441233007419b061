namespace Gossip.Tests.Wire;

/// <summary>Reads files of the repository that tests hold the code against.</summary>
internal static class RepositoryFile
{
    private const string Landmark = "Orleans.Gossip.sln";

    /// <summary>The root of the repository.</summary>
    public static string Folder { get; } = Find();

    public static string Read(params ReadOnlySpan<string> path) => File.ReadAllText(Path.Combine([Folder, .. path]));

    /// <summary>Reads the cells of the Markdown table that has the given first line.</summary>
    public static IEnumerable<string[]> ReadTable(string path, string header)
    {
        var table = Read(path).Split('\n').SkipWhile(line => line != header).TakeWhile(static line => line.StartsWith('|'));
        return table.Skip(2).Select(static row => row.Trim('|').Split('|', StringSplitOptions.TrimEntries));
    }

    private static string Find()
    {
        for (var folder = new DirectoryInfo(AppContext.BaseDirectory); folder is not null; folder = folder.Parent)
        {
            if (File.Exists(Path.Combine(folder.FullName, Landmark)))
            {
                return folder.FullName;
            }
        }

        throw new FileNotFoundException($"No folder above {AppContext.BaseDirectory} has {Landmark}.");
    }
}
