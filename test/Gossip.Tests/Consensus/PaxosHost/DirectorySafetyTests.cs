using System.Runtime.Versioning;
using Gossip.Node;
using Xunit;

namespace Gossip.Tests.Node.Registers;

/// <summary>A data directory that would lose its data is refused, and other users cannot read one.</summary>
[Real]
public sealed class DirectorySafetyTests : IAsyncDisposable
{
    private const UnixFileMode Group = UnixFileMode.GroupRead | UnixFileMode.GroupWrite | UnixFileMode.GroupExecute;
    private const UnixFileMode Others = UnixFileMode.OtherRead | UnixFileMode.OtherWrite | UnixFileMode.OtherExecute;
    private const string SharedMemory = "/dev/shm";

    private readonly LocalCluster _nodes = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _nodes.DisposeAsync();

    [Theory]
    [InlineData("192.0.2.1", true, false, true)]
    [InlineData("192.0.2.1", true, true, false)]
    [InlineData("192.0.2.1", false, false, false)]
    [InlineData("127.0.0.1", true, false, false)]
    public async Task Link_into_memory_is_refused_for_a_voter_beyond_loopback(string address, bool votes, bool acceptsLoss, bool isRefused)
    {
        Skipping.Unless(
            OperatingSystem.IsLinux() && Directory.Exists(SharedMemory) && new DriveInfo(SharedMemory).DriveType == DriveType.Ram,
            $"This machine has no tmpfs at {SharedMemory}.");
        var memory = Directory.CreateDirectory(Path.Combine(SharedMemory, _nodes.Name));
        try
        {
            var link = Directory.CreateSymbolicLink(_nodes.DirectoryOf("link"), memory.FullName);
            var table = new TableOptions { DataDirectory = Path.Combine(link.FullName, "table"), Votes = votes, AcceptLoss = acceptsLoss };

            var error = await Record.ExceptionAsync(async () =>
            {
                using var chosen = await NodeDirectory.ChooseAsync(new GossipOptions { BindAddress = address, Table = table }, TimeProvider.System, Token);
            });

            Assert.Equal(isRefused, error is TableStoreException { Failure: TableStoreFailure.Volatile });
            Assert.Equal(isRefused, error is not null);
            Assert.Equal(isRefused, memory.GetFileSystemInfos().Length == 0);
        }
        finally
        {
            memory.Delete(recursive: true);
        }
    }

    [Theory]
    [InlineData("data # the volume", false)]
    [InlineData("data  #volume", true)]
    public async Task Path_with_a_comment_is_refused(string name, bool exists)
    {
        var path = _nodes.DirectoryOf(name);
        if (exists)
        {
            Directory.CreateDirectory(path);
        }

        var error = await Assert.ThrowsAsync<GossipOptionsException>(() => StartAsync(path));

        Assert.Contains("Move the comment to a line of its own", error.Message, StringComparison.Ordinal);
        Assert.Equal(exists, Directory.Exists(path));
    }

    [Fact]
    public async Task Path_with_a_comment_keeps_working_if_it_has_a_table()
    {
        var (plain, commented) = (_nodes.DirectoryOf("c#"), _nodes.DirectoryOf("data # the volume"));
        await WriteAsync(plain);
        Directory.Move(plain, commented);

        var node = await StartAsync(commented);

        Assert.Equal("blue", await node.Store.GetAsync<string>("color", Token));
    }

    [Fact]
    [UnsupportedOSPlatform("windows")]
    public async Task New_files_and_folders_are_private()
    {
        SkipOnWindows();
        var path = _nodes.DirectoryOf("data");

        await WriteAsync(path);

        Assert.Contains(Path.Combine(path, "coordination", "checkpoint"), List(path));
        Assert.Empty(FindOpen(path, Group | Others));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [UnsupportedOSPlatform("windows")]
    public async Task Existing_files_become_private_but_not_those_of_the_application(bool hasOtherFile)
    {
        SkipOnWindows();
        var path = _nodes.DirectoryOf("data");
        await WriteAsync(path);
        await File.WriteAllTextAsync(Path.Combine(path, "coordination", "superseded-1.backup"), "", Token);
        string[] foreign = hasOtherFile ? [path, Path.Combine(path, "logo.png")] : [];
        await Task.WhenAll(foreign.Skip(1).Select(static file => File.WriteAllTextAsync(file, "", Token)));
        Array.ForEach(List(path), static entry => File.SetUnixFileMode(entry, File.GetUnixFileMode(entry) | Group | Others));

        await WriteAsync(path);

        Assert.Equal(foreign, FindOpen(path, Group | Others));
    }

    /// <summary>With <c>fsGroup</c>, the next pod may run as another user of that group.</summary>
    [Fact]
    [UnsupportedOSPlatform("windows")]
    public async Task Volume_with_the_set_group_id_bit_stays_open_to_its_group()
    {
        Skipping.Unless(OperatingSystem.IsLinux(), "Only on Linux do new folders inherit that bit.");
        var volume = Directory.CreateDirectory(_nodes.DirectoryOf("volume")).FullName;
        File.SetUnixFileMode(volume, File.GetUnixFileMode(volume) | Group | UnixFileMode.SetGroup);
        var path = Path.Combine(volume, "table");

        await WriteAsync(path);
        await WriteAsync(path);

        Assert.Empty(FindOpen(path, Others));
        Assert.Equal(List(path), FindOpen(path, UnixFileMode.GroupRead));
    }

    private static void SkipOnWindows() => Skipping.Unless(!OperatingSystem.IsWindows(), "Windows has no file modes.");

    private static string[] List(string path) => [path, .. Directory.GetFileSystemEntries(path, "*", SearchOption.AllDirectories)];

    [UnsupportedOSPlatform("windows")]
    private static string[] FindOpen(string path, UnixFileMode access) =>
        Array.FindAll(List(path), entry => (File.GetUnixFileMode(entry) & access) != UnixFileMode.None);

    private Task<GossipNode> StartAsync(string path) =>
        _nodes.AddAloneAsync(options => options.Table = new TableOptions { DataDirectory = path, OperationTimeout = TimeSpan.FromMinutes(1) });

    private async Task WriteAsync(string path)
    {
        var node = await StartAsync(path);
        await node.Store.SetAsync("color", "blue", Token);
        await node.StopAsync(Token);
    }
}
