using System.Net;
using Gossip;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Starts a silo on a data directory with the note of an earlier shutdown. Another node has the table.</summary>
[Real]
public sealed class ShutdownMarkerStoreTests : IAsyncLifetime
{
    private readonly string _cluster = $"notes-{Guid.NewGuid()}";
    private readonly DirectoryInfo _disk = Directory.CreateTempSubdirectory("gossip-notes-");
    private readonly MembershipEntry _earlier = Entries.New(SiloStatus.Active);
    private readonly StandInHost _host = new();
    private ProviderHandle _keeper = null!;

    private string NoteFile => Path.Combine(_disk.FullName, "stopped-silo-1");

    public async ValueTask InitializeAsync()
    {
        _keeper = ProviderHandle.Silo(_cluster, static options =>
        {
            options.BindAddress = "127.0.0.1:0";
            options.Table!.Founding = TableFounding.Single;
        });
        await _keeper.Table.InitializeMembershipTable(true);
        Assert.True(await _keeper.Table.InsertRow(_earlier, (await _keeper.Table.ReadAll()).Version.Next()));
    }

    public async ValueTask DisposeAsync()
    {
        await _keeper.DisposeAsync();
        _host.Dispose();
        _disk.Delete(recursive: true);
    }

    [Fact]
    public async Task Note_marks_its_silo_as_dead_and_is_deleted()
    {
        Assert.Equal(SiloStatus.Dead, await StartWithNoteAsync(ShutdownMarker.Of(_earlier).Write()));
        Assert.False(File.Exists(NoteFile));
    }

    [Theory]
    [InlineData(1, SiloStatus.Dead)]
    [InlineData(-1, SiloStatus.Active)]
    public async Task Silo_marks_only_an_earlier_one_at_its_address_as_dead_before_it_joins(int generations, SiloStatus expected)
    {
        await using var silo = CreateSilo(SiloAddress.New(_earlier.SiloAddress.Endpoint, _earlier.SiloAddress.Generation + generations), directory: null);

        await silo.Table.InitializeMembershipTable(true);

        Assert.Equal(expected, Assert.Single((await _keeper.Table.ReadRow(_earlier.SiloAddress)).Members).Item1.Status);
    }

    [Fact]
    public async Task Old_note_spares_a_later_silo_with_the_same_address_and_generation()
    {
        var note = new ShutdownMarker(_earlier.SiloAddress, _earlier.StartTime.Ticks - 1);

        Assert.Equal(SiloStatus.Active, await StartWithNoteAsync(note.Write()));
    }

    [Fact]
    public async Task Copied_note_spares_a_silo_that_gossip_shows_as_running()
    {
        await using var running = CreateSilo(_earlier.SiloAddress, directory: null);
        await running.Table.InitializeMembershipTable(true);

        Assert.Equal(SiloStatus.Active, await StartWithNoteAsync(ShutdownMarker.Of(_earlier).Write()));
    }

    [Fact]
    public async Task Damaged_note_neither_marks_a_silo_nor_fails_the_startup()
    {
        byte[] longer = [.. ShutdownMarker.Of(_earlier).Write(), .. new byte[1024 * 1024]];

        Assert.Equal(SiloStatus.Active, await StartWithNoteAsync(longer));
    }

    [Fact]
    public void Note_with_any_changed_bit_or_a_missing_end_is_refused()
    {
        var note = ShutdownMarker.Of(_earlier);
        var bytes = note.Write();

        Assert.Equal(note, ShutdownMarker.Read(bytes));
        for (var bit = 0; bit < 8 * bytes.Length; bit++)
        {
            byte[] changed = [.. bytes];
            changed[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.Null(ShutdownMarker.Read(changed));
            Assert.Null(ShutdownMarker.Read(bytes.AsSpan(0, bit / 8)));
        }
    }

    [Fact]
    public void Note_of_the_first_format_is_read()
    {
        var bytes = "silo stopped 1\n10.0.0.4:11111@158000000\n639000000000000000\n8dda3553f271d2e64da3c1d262bbde7662c71e045c45841279ff616e7440325b\n"u8;

        Assert.Equal(new ShutdownMarker(SiloAddress.FromParsableString("10.0.0.4:11111@158000000"), 639000000000000000), ShutdownMarker.Read(bytes));
    }

    private async Task<SiloStatus> StartWithNoteAsync(byte[] note)
    {
        await File.WriteAllBytesAsync(NoteFile, note, TestContext.Current.CancellationToken);
        await using var silo = CreateSilo(SiloAddress.New(IPAddress.Loopback, _earlier.SiloAddress.Endpoint.Port + 1, 1), _disk.FullName);
        await silo.Table.InitializeMembershipTable(true);
        var rows = await _keeper.Table.ReadRow(_earlier.SiloAddress);
        return Assert.Single(rows.Members).Item1.Status;
    }

    private ProviderHandle CreateSilo(SiloAddress address, string? directory) => ProviderHandle.Silo(
        _cluster,
        options =>
        {
            options.BindAddress = "127.0.0.1:0";
            options.Seeds.Add(_keeper.Address);
            options.Table!.Founding = TableFounding.Never;
            options.Table.DataDirectory = directory;
        },
        services: services => _host.AddTo(services, address));
}
