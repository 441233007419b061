using System.Formats.Tar;
using System.Net;
using Docker.DotNet;
using Docker.DotNet.Models;

namespace Gossip.Testcontainers;

/// <summary>Reads and writes the files of a container, which needs no shell and need not run.</summary>
internal sealed class ContainerFiles(DockerClient api, string container)
{
    /// <summary>The bits of Go's file modes, which both engines report.</summary>
    private const uint DirectoryBit = 1u << 31;

    private const uint LinkBit = 1u << 27;

    /// <summary>Finds a program as a shell would, and follows links. Returns null if there is no such file.</summary>
    public async Task<string?> FindProgramAsync(string name, ContainerConfig config, CancellationToken cancellationToken)
    {
        var searchPath = config.Env?.LastOrDefault(static variable => variable.StartsWith("PATH=", StringComparison.Ordinal))?.Split('=', 2)[1];
        string[] folders = name switch
        {
            ['/', ..] => [""],
            _ when name.Contains('/', StringComparison.Ordinal) => [config.WorkingDir ?? ""],
            _ => (searchPath ?? "/usr/local/bin:/usr/bin:/bin").Split(':'),
        };
        foreach (var folder in folders)
        {
            if (await FindFileAsync($"{folder.TrimEnd('/')}/{name.TrimStart('/')}", cancellationToken).ConfigureAwait(false) is { } path)
            {
                return path;
            }
        }

        return null;
    }

    /// <summary>Gets the path of a file, after following links, or null.</summary>
    public async Task<string?> FindFileAsync(string path, CancellationToken cancellationToken)
    {
        try
        {
            var answer = await api.Containers.GetArchiveFromContainerAsync(container, new() { Path = path }, true, cancellationToken).ConfigureAwait(false);
            return answer.Stat switch
            {
                { Mode: var mode } when (mode & DirectoryBit) != 0 => null,
                { Mode: var mode, LinkTarget: ['/', ..] target } when (mode & LinkBit) != 0 => target,
                _ => path,
            };
        }
        catch (DockerApiException e) when (e.StatusCode is HttpStatusCode.NotFound or HttpStatusCode.BadRequest or HttpStatusCode.InternalServerError)
        {
            return null; // the last two mean a path that is too long, or that leads through a file
        }
    }

    /// <summary>Lists the files with any of these names. It reads the container's whole file system, without its volumes.</summary>
    public async Task<List<string>> SearchAsync(HashSet<string> names, CancellationToken cancellationToken)
    {
        using var reader = new TarReader(await api.Containers.ExportContainerAsync(container, cancellationToken).ConfigureAwait(false));
        List<string> paths = [];
        while (await reader.GetNextEntryAsync(copyData: false, cancellationToken).ConfigureAwait(false) is { } entry)
        {
            if (entry.EntryType == TarEntryType.RegularFile && names.Contains(Path.GetFileName(entry.Name)))
            {
                paths.Add($"/{entry.Name}");
            }
        }

        return paths;
    }

    /// <summary>Whether a file contains a text. The file can be a whole program, so it is read in parts.</summary>
    public async Task<bool> ContainsAsync(string path, ReadOnlyMemory<byte> text, CancellationToken cancellationToken)
    {
        var answer = await api.Containers.GetArchiveFromContainerAsync(container, new() { Path = path }, false, cancellationToken).ConfigureAwait(false);
        using var archive = answer.Stream!;
        var buffer = new byte[ushort.MaxValue];
        var kept = 0;
        while (await archive.ReadAsync(buffer.AsMemory(kept), cancellationToken).ConfigureAwait(false) is > 0 and var read)
        {
            var filled = buffer.AsSpan(0, kept + read);
            if (filled.IndexOf(text.Span) >= 0)
            {
                return true;
            }

            kept = Math.Min(text.Length, filled.Length);
            filled[^kept..].CopyTo(buffer);
        }

        return false;
    }

    /// <summary>Writes files or folders into a folder.</summary>
    public async Task WriteAsync(string folder, IEnumerable<TarEntry> entries, CancellationToken cancellationToken)
    {
        using var archive = new MemoryStream();
        var writer = new TarWriter(archive, leaveOpen: true);
        foreach (var entry in entries)
        {
            await writer.WriteEntryAsync(entry, cancellationToken).ConfigureAwait(false);
        }

        await writer.DisposeAsync().ConfigureAwait(false);
        archive.Position = 0;
        await api.Containers.ExtractArchiveToContainerAsync(container, new() { Path = folder }, archive, cancellationToken).ConfigureAwait(false);
    }
}
