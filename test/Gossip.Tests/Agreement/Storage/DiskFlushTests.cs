using Gossip.Agreement;
using Xunit;

namespace Gossip.Tests.Agreement.Storage;

public sealed class DiskFlushTests
{
    private readonly string _path = Path.Combine(Path.GetTempPath(), "gossip-flush-" + Guid.NewGuid().ToString("N"));

    /// <summary>The file system of processes cannot flush anything, as some network file systems cannot flush directories.</summary>
    [Fact]
    public void Directory_that_does_not_support_flushing_is_accepted()
    {
        Skipping.Unless(OperatingSystem.IsLinux(), "Only Linux has /proc.");
        Assert.True(DiskFlush.FlushDirectory(Path.GetTempPath()));
        Assert.False(DiskFlush.FlushDirectory("/proc"));
        Assert.Throws<IOException>(() => DiskFlush.FlushDirectory(_path));
    }

    [Fact]
    public void Directory_that_may_be_written_but_not_read_is_accepted()
    {
        if (OperatingSystem.IsWindows())
        {
            Skipping.Because("Windows flushes no directories.");
            return;
        }

        Directory.CreateDirectory(_path);
        File.SetUnixFileMode(_path, UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        try
        {
            Assert.Equal(Environment.IsPrivilegedProcess, DiskFlush.FlushDirectory(_path)); // the superuser may read it nevertheless
        }
        finally
        {
            File.SetUnixFileMode(_path, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
            Directory.Delete(_path);
        }
    }
}
