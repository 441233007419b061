using System.Collections;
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
              <GossipInput Include="@(Compile);@(Content);@(None);@(EmbeddedResource);@(AdditionalFiles);@(Protobuf)" />
              <GossipInput Include="@(Reference->Metadata('HintPath'))" />
            </ItemGroup>
            <WriteLinesToFile File="$(MSBuildThisFileDirectory)$([System.Guid]::NewGuid()).inputs" Lines="@(GossipInput->'%(FullPath)')" />
          </Target>
        </Project>
        """;

    private readonly List<FileInfo> _files;
    private readonly string _published;

    /// <summary>Reads what a build with the arguments of <see cref="Record"/> has written.</summary>
    public ProjectSources(string folder)
    {
        using var imports = ZipFile.OpenRead(Path.Combine(folder, "build.ProjectImports.zip"));
        var inputs = Directory.GetFiles(folder, "*.inputs").SelectMany(File.ReadLines).Concat(imports.Entries.Select(PathOf));
        _files = [.. inputs.Where(static file => !IsGenerated(file)).Distinct(StringComparer.Ordinal).Select(static file => new FileInfo(file))];
        _published = ComputeFingerprint();
    }

    public bool AreUnchanged => ComputeFingerprint() == _published;

    /// <summary>Gets the arguments with which a build records its inputs in a folder. Only the binary log has the imported files.</summary>
    public static string[] Record(string folder)
    {
        var targets = Path.Combine(folder, "inputs.targets");
        File.WriteAllText(targets, Listing);
        return [$"-p:CustomAfterMicrosoftCSharpTargets={targets}", $"-bl:{Path.Combine(folder, "build.binlog")};ProjectImports=ZipFile"];
    }

    /// <summary>An entry's name is a full path without its first slash, or without the colon of its drive.</summary>
    private static string PathOf(ZipArchiveEntry entry) => OperatingSystem.IsWindows() ? entry.FullName.Insert(1, ":") : $"/{entry.FullName.TrimStart('/')}";

    private static bool IsGenerated(string file) => file.Split('/', '\\').Contains("obj", StringComparer.Ordinal);

    /// <summary>A file that is added to a project's folder belongs to that project.</summary>
    private static IEnumerable<FileInfo> ListWithin(DirectoryInfo folder)
    {
        var options = new EnumerationOptions { AttributesToSkip = FileAttributes.Hidden | FileAttributes.ReparsePoint };
        var sources = folder.EnumerateDirectories("*", options).Where(static each => each.Name is not ("bin" or "obj" or "artifacts" or "node_modules"));
        return folder.EnumerateFiles().Concat(sources.SelectMany(ListWithin));
    }

    /// <summary>Environment variables count, because they are properties in MSBuild.</summary>
    private string ComputeFingerprint()
    {
        _files.ForEach(static file => file.Refresh());
        var projects = _files.Where(static file => file.Exists && file.Extension is ".csproj" or ".fsproj" or ".vbproj");
        var files = _files.Concat(projects.SelectMany(static project => ListWithin(project.Directory!)));
        var stamps = files.Select(static file => FormattableString.Invariant($"{file.FullName} {file.LastWriteTimeUtc.Ticks}"));
        var variables = Environment.GetEnvironmentVariables().Cast<DictionaryEntry>().Select(static variable => $"{variable.Key}={variable.Value}");
        var text = string.Join('\n', stamps.Concat(variables).Order(StringComparer.Ordinal));
        return Convert.ToHexString(SHA256.HashData(Encoding.UTF8.GetBytes(text)));
    }
}
