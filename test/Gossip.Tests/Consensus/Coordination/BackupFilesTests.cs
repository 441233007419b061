using Gossip.Coordination;
using Xunit;

namespace Gossip.Tests.Coordination;

[Real]
public sealed class BackupFilesTests : IDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gossip-backup-");

    [Theory]
    [InlineData("monday", 1, false)]
    [InlineData("tuesday", 1, true)]
    [InlineData("tuesday", 90, false)]
    public async Task Next_export_removes_the_file_of_a_crashed_one(string next, int minutesLater, bool stays)
    {
        var temporary = await ExportAsync("monday");
        Leave(temporary, minutesLater);

        await ExportAsync(next);

        Assert.Equal(stays, File.Exists(temporary));
    }

    [Fact]
    public async Task Files_of_a_running_export_and_of_other_programs_stay()
    {
        Leave(PathOf("monday.0123456789abcdef.tmp"), minutesAgo: 90);

        await BackupFiles.ReplaceAsync(PathOf("monday"), running =>
        {
            File.SetLastWriteTimeUtc(((FileStream)running).SafeFileHandle, DateTime.UnixEpoch);
            return ExportAsync("monday");
        });

        Assert.Equal(["monday", "monday.0123456789abcdef.tmp"], _folder.GetFiles().Select(static file => file.Name).Order(StringComparer.Ordinal));
    }

    public void Dispose() => _folder.Delete(recursive: true);

    private static void Leave(string path, int minutesAgo)
    {
        File.WriteAllBytes(path, [1]);
        File.SetLastWriteTimeUtc(path, File.GetLastWriteTimeUtc(path).AddMinutes(-minutesAgo));
    }

    private string PathOf(string name) => Path.Combine(_folder.FullName, name);

    /// <summary>Returns the temporary name that the file had.</summary>
    private Task<string> ExportAsync(string name) => BackupFiles.ReplaceAsync(PathOf(name), static file => Task.FromResult(((FileStream)file).Name));
}
