using Gossip;
using Gossip.Paxos;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Keeps a <see cref="ShutdownMarker"/> in the data directory when a silo could not write its shutdown to the table. The next silo on that directory writes it
/// instead. Otherwise Orleans would probe the old address before any silo could start.
/// </summary>
/// <remarks>A marker only saves time, so no failure of the disk affects a startup or a shutdown. Several silos can share a directory.</remarks>
internal sealed partial class ShutdownMarkerStore(GossipNode node, string? dataDirectory, ILogger logger)
{
    private const string FilePrefix = "stopped-silo-";

    /// <summary>A disk that hangs must not hold up the shutdown.</summary>
    private static readonly TimeSpan WriteTimeout = TimeSpan.FromSeconds(1);

    private readonly string? _directory = dataDirectory is null ? null : Path.GetFullPath(dataDirectory);

    /// <summary>Records that this silo has ended.</summary>
    public async Task AddAsync(MembershipEntry entry)
    {
        if (_directory is null)
        {
            return;
        }

        var file = Path.Combine(_directory, $"{FilePrefix}{node.Id}");
        var bytes = ShutdownMarker.Of(entry).Write();
        try
        {
            await Task.Run(() => WritePrivately(file, bytes)).WaitAsync(WriteTimeout, TimeProvider.System).ConfigureAwait(false);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or TimeoutException)
        {
            LogUnusable(file, e.Message);
        }
    }

    /// <summary>Marks the silos of all markers as dead, and deletes the markers. A marker stays if the table fails.</summary>
    public async Task RecordAsync(GossipMembershipTable table, CancellationToken cancellationToken)
    {
        foreach (var file in ListFiles())
        {
            if (Read(file) is { } note)
            {
                await MarkDeadAsync(note, table, cancellationToken).ConfigureAwait(false);
            }

            Delete(file);
        }
    }

    private async Task MarkDeadAsync(ShutdownMarker note, GossipMembershipTable table, CancellationToken cancellationToken)
    {
        while (!IsRunning(note.Silo))
        {
            var rows = await table.ReadRowAsync(note.Silo, cancellationToken).ConfigureAwait(false);
            if (rows.Members is not [var (entry, etag)] || entry.Status == SiloStatus.Dead || ShutdownMarker.Of(entry) != note)
            {
                return;
            }

            entry.Status = SiloStatus.Dead;
            if (await table.UpdateRowAsync(entry, etag, rows.Version.Next(), cancellationToken).ConfigureAwait(false))
            {
                LogRecorded(note.Silo);
                return;
            }
        }
    }

    /// <summary>A machine that is restored with its memory can bring back a silo that has stopped.</summary>
    private bool IsRunning(SiloAddress address) => node.View.Present.Any(member => address.Equals(SiloAddressMetadata.SiloOf(member)));

    private string[] ListFiles()
    {
        try
        {
            return Directory.Exists(_directory) ? Directory.GetFiles(_directory, $"{FilePrefix}*") : [];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogUnusable(_directory, e.Message);
            return [];
        }
    }

    private ShutdownMarker? Read(string file)
    {
        try
        {
            using var stream = File.OpenRead(file);
            var bytes = new byte[ShutdownMarker.MaxBytes];
            var length = stream.ReadAtLeast(bytes, bytes.Length, throwOnEndOfStream: false);
            var note = ShutdownMarker.Read(bytes.AsSpan(0, length));
            if (note is null)
            {
                LogUnusable(file, "It is damaged, or has a later format.");
            }

            return note;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogUnusable(file, e.Message);
            return null;
        }
    }

    private void Delete(string file)
    {
        try
        {
            File.Delete(file);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            LogUnusable(file, e.Message);
        }
    }

    private static void WritePrivately(string file, byte[] bytes)
    {
        using var stream = PrivateFiles.Open(file, FileMode.Create, FileAccess.Write, FileShare.Read);
        stream.Write(bytes);
    }

    [LoggerMessage(EventId = 109, Level = LogLevel.Information,
        Message = "The silo {Silo} had shut down without a majority. This silo has found its note in the data directory, and has marked it as dead.")]
    private partial void LogRecorded(SiloAddress silo);

    [LoggerMessage(EventId = 110, Level = LogLevel.Information,
        Message = "The note of a silo's shutdown in '{Path}' cannot be used, so a startup may take longer, as after a crash. {Reason}")]
    private partial void LogUnusable(string? path, string reason);
}
