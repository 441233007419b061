using System.Runtime.Loader;
using Gossip.Paxos;
using Xunit;

namespace Gossip.Tests.Paxos.Storage;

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
    public void Program_that_cannot_load_libc_reports_unsafe_flushes()
    {
        Skipping.Unless(!OperatingSystem.IsWindows(), "Windows has no libc.");
        var flush = new WithoutLibraries().LoadFromAssemblyPath(typeof(DiskFlush).Assembly.Location).GetType(typeof(DiskFlush).FullName!)!;
        using var file = File.OpenHandle(_path, FileMode.CreateNew, FileAccess.Write, options: FileOptions.DeleteOnClose);

        Assert.False((bool)flush.GetMethod(nameof(DiskFlush.FlushFile))!.Invoke(null, [file])!);
        Assert.False((bool)flush.GetMethod(nameof(DiskFlush.FlushDirectory))!.Invoke(null, [Path.GetTempPath()])!);
        Assert.True(DiskFlush.FlushFile(file));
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

    /// <summary>Loads no native library, as a statically linked program.</summary>
    private sealed class WithoutLibraries : AssemblyLoadContext
    {
        protected override nint LoadUnmanagedDll(string unmanagedDllName) => throw new DllNotFoundException(unmanagedDllName);
    }
}
