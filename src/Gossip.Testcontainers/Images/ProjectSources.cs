using System.Collections;
using System.Diagnostics;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;

namespace Gossip.Testcontainers;

/// <summary>Notices when a test has changed a project after it was published, as a test of an update may.</summary>
internal sealed class ProjectSources
{
    /// <summary>Lets each project of a build list the files that it reads. They can lie outside its folder.</summary>
    private const string Listing = """
        <Project>
          <Target Name="GossipListInputs" BeforeTargets="CoreCompile">
            <ItemGroup>
              <GossipInput Include="$(MSBuildProjectFullPath);@(Compile);@(Content);@(None);@(EmbeddedResource);@(AdditionalFiles);@(Protobuf)" />
              <GossipInput Include="@(Reference->Metadata('HintPath'))" />
            </ItemGroup>
            <WriteLinesToFile File="$(MSBuildThisFileDirectory)$([System.Guid]::NewGuid()).inputs" Lines="@(GossipInput->'%(FullPath)')" />
          </Target>
        </Project>
        """;

    /// <summary>As an environment variable, this property yields to a project's own value. That project then lists nothing.</summary>
    private const string ListingProperty = "CustomAfterMicrosoftCSharpTargets";

    private readonly List<FileInfo> _files;
    private readonly List<DirectoryInfo> _projects;
    private readonly List<DirectoryInfo> _neighbours;
    private readonly bool _areKnown;
    private readonly string _published;

    /// <summary>Reads what a build has written into the folder of <see cref="Record"/>.</summary>
    public ProjectSources(DirectoryInfo folder)
    {
        using var log = ZipFile.OpenRead(Path.Combine(folder.FullName, "build.ProjectImports.zip"));
        var items = ToSources(folder.GetFiles("*.inputs").SelectMany(static list => File.ReadLines(list.FullName)));
        var imports = ToSources(log.Entries.Select(PathOf).Where(path => !path.Contains(folder.Name, StringComparison.Ordinal)));
        _files = [.. items, .. imports];
        var projects = imports.FindAll(static file => file.Extension is ".csproj" or ".fsproj" or ".vbproj");
        _areKnown = projects.TrueForAll(project => items.Exists(item => item.FullName == project.FullName));
        _projects = [.. projects.Select(static file => file.Directory!)];
        _neighbours = [.. items.Select(static file => file.Directory!).DistinctBy(static each => each.FullName, StringComparer.Ordinal)];
        _published = ComputeFingerprint();
    }

    public bool AreUnchanged => _areKnown && ComputeFingerprint() == _published;

    /// <summary>Makes a build record its inputs in a folder. Only the binary log has the imported files.</summary>
    public static void Record(ProcessStartInfo build, DirectoryInfo folder)
    {
        var targets = Path.Combine(folder.FullName, "inputs.targets");
        File.WriteAllText(targets, Listing);
        build.Environment.TryAdd(ListingProperty, targets);
        build.ArgumentList.Add($"-bl:{Path.Combine(folder.FullName, "build.binlog")};ProjectImports=ZipFile");
    }

    /// <summary>An entry's name is a full path with backslashes, and without the colon of a drive.</summary>
    private static string PathOf(ZipArchiveEntry entry) => OperatingSystem.IsWindows() ? entry.FullName.Insert(1, ":") : entry.FullName.Replace('\\', '/');

    private static List<FileInfo> ToSources(IEnumerable<string> paths) =>
        [.. paths.Where(static path => !IsGenerated(path)).Distinct(StringComparer.Ordinal).Select(static path => new FileInfo(path))];

    private static bool IsGenerated(string file) => file.Split('/', '\\').Contains("obj", StringComparer.Ordinal);

    /// <summary>A file that is added to a project's folder belongs to that project.</summary>
    private static IEnumerable<FileInfo> ListWithin(DirectoryInfo folder)
    {
        var options = new EnumerationOptions { AttributesToSkip = FileAttributes.Hidden | FileAttributes.ReparsePoint };
        var sources = folder.EnumerateDirectories("*", options).Where(static each => each.Name is not ("bin" or "obj" or "artifacts" or "node_modules"));
        return folder.EnumerateFiles().Concat(sources.SelectMany(ListWithin));
    }

    private static IEnumerable<FileInfo> ListAbove(DirectoryInfo folder) =>
        folder.Parent is { } parent ? parent.EnumerateFiles("Directory.*", new EnumerationOptions()).Concat(ListAbove(parent)) : [];

    /// <summary>A wildcard may match a new file beside an item. Environment variables count, because they are properties in MSBuild.</summary>
    private string ComputeFingerprint()
    {
        var ofProjects = _projects.Where(static each => Directory.Exists(each.FullName)).SelectMany(static each => ListWithin(each).Concat(ListAbove(each)));
        var beside = _neighbours.Where(static each => Directory.Exists(each.FullName)).SelectMany(static each => each.EnumerateFiles());
        var types = _files.Select(static file => file.Extension).ToHashSet(StringComparer.Ordinal);
        _files.ForEach(static file => file.Refresh());
        FileInfo[] files = [.. _files, .. ofProjects, .. beside.Where(file => types.Contains(file.Extension))];
        var stamps = files.Select(static file => FormattableString.Invariant($"{file.FullName} {file.LastWriteTimeUtc.Ticks}"));
        var variables = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().Select(static variable => $"{variable.Key}={variable.Value}");
        var text = string.Join('\n', stamps.Concat(variables).Order(StringComparer.Ordinal));
        return Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }
}
