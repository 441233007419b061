using System.Collections;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;

namespace Gossip.Testcontainers;

/// <summary>Notices when a test has changed a project after it was published, as a test of an update may.</summary>
internal sealed class ProjectSources
{
    private readonly List<string> _folders;
    private readonly List<string> _files;
    private readonly string _published;

    public ProjectSources(string project, ProjectFacts facts)
    {
        string[] types = ["Compile", "Content", "EmbeddedResource", "None"];
        _folders = [.. ListReferences(project, facts).Append(project).Select(static file => Path.GetDirectoryName(file)!)];
        _files = [.. types.SelectMany(type => facts.Items(type, "FullPath")).Where(static file => !IsInOutputFolder(file))];
        _published = ComputeFingerprint();
    }

    public bool AreUnchanged => ComputeFingerprint() == _published;

    private static List<string> ListReferences(string project, ProjectFacts facts)
    {
        using var assets = JsonDocument.Parse(File.ReadAllText(facts.Property("ProjectAssetsFile")));
        var libraries = assets.RootElement.GetProperty("libraries").EnumerateObject();
        var paths = libraries.Select(static library => library.Value.TryGetProperty("msbuildProject", out var path) ? path.GetString() : null);
        return [.. paths.OfType<string>().Select(path => Path.GetFullPath(path, Path.GetDirectoryName(project)!))];
    }

    private static bool IsInOutputFolder(string file) => file.Split(Path.DirectorySeparatorChar).Contains("obj", StringComparer.Ordinal);

    private static IEnumerable<FileInfo> ListWithin(DirectoryInfo folder)
    {
        var options = new EnumerationOptions { AttributesToSkip = FileAttributes.Hidden | FileAttributes.ReparsePoint };
        var sources = folder.EnumerateDirectories("*", options).Where(static each => each.Name is not ("bin" or "obj" or "artifacts" or "node_modules"));
        return folder.EnumerateFiles().Concat(sources.SelectMany(ListWithin));
    }

    private static IEnumerable<FileInfo> ListAbove(DirectoryInfo folder) =>
        folder.Parent is { } parent ? parent.EnumerateFiles("Directory.*", new EnumerationOptions()).Concat(ListAbove(parent)) : [];

    /// <summary>Environment variables count, because they are properties in MSBuild.</summary>
    private string ComputeFingerprint()
    {
        var folders = _folders.Select(static folder => new DirectoryInfo(folder)).Where(static folder => folder.Exists);
        var files = folders.SelectMany(static folder => ListWithin(folder).Concat(ListAbove(folder))).Concat(_files.Select(static file => new FileInfo(file)));
        var stamps = files.Select(static file => FormattableString.Invariant($"{file.FullName} {file.LastWriteTimeUtc.Ticks}"));
        var variables = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().Select(static variable => $"{variable.Key}={variable.Value}");
        var text = string.Join('\n', stamps.Concat(variables).Order(StringComparer.Ordinal));
        return Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }
}
