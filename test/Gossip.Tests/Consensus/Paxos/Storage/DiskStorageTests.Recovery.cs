using Gossip.Paxos;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Paxos.Storage;

/// <content>What a crash leaves behind is repaired, and any other damage is refused.</content>
public sealed partial class DiskStorageTests
{
    private static int PromiseFrameBytes =>
        LogFrame.HeaderSize + WireEncoding.Encode<AcceptorRecord[]>([new PromiseRecord(Ballot(3))], RecordFormat.WriteRecords).Length;

    [Theory]
    [InlineData(0)]
    [InlineData(4096)]
    public async Task Torn_write_is_cut_off_at_any_length(int reserve)
    {
        var before = await WriteAsync(3);
        var log = Log();
        var whole = await ReadFramesAsync();
        var mark = await File.ReadAllBytesAsync(Path.Combine(_path, FlushWatermark.FileName), TestContext.Current.CancellationToken);
        await AppendAsync(before, 1);
        var longer = await ReadFramesAsync();
        await File.WriteAllBytesAsync(Path.Combine(_path, FlushWatermark.FileName), mark, TestContext.Current.CancellationToken); // the flush did not return
        Assert.True(longer.Length > whole.Length);
        for (var length = whole.Length; length <= longer.AsSpan().LastIndexOfAnyExcept((byte)0); length++)
        {
            await File.WriteAllBytesAsync(log, [.. longer[..length], .. new byte[reserve]], TestContext.Current.CancellationToken);
            await using var store = Open();
            Assert.Equal(3UL, Restore(store).PromisedBallot.Round);
            Assert.Equal(whole.Length, new FileInfo(log).Length);
            Assert.Equal(length > whole.Length, store.TornWrite is not null);
        }
    }

    [Fact]
    public async Task Log_without_a_flushed_write_is_damaged_at_any_length()
    {
        await WriteAsync(3);
        var bytes = await ReadFramesAsync();
        for (var length = 0; length < bytes.Length; length++)
        {
            await File.WriteAllBytesAsync(Log(), bytes[..length], TestContext.Current.CancellationToken);

            Assert.Equal(length >= bytes.Length - PromiseFrameBytes, Assert.Throws<TableStoreException>(() => Open()).Damage!.IsOnlyLastWrite);
        }
    }

    /// <summary>Released versions write no mark.</summary>
    [Fact]
    public async Task Log_without_a_mark_is_damaged_only_if_more_than_one_write_is_spoiled()
    {
        await WriteAsync(3);
        var bytes = await ReadFramesAsync();
        File.Delete(Path.Combine(_path, FlushWatermark.FileName));
        var spoiled = PromiseFrameBytes + 1;
        await File.WriteAllBytesAsync(Log(), [.. bytes[..^spoiled], .. Enumerable.Repeat((byte)0xa5, spoiled)], TestContext.Current.CancellationToken);
        Assert.Equal(TableStoreFailure.Damaged, Assert.Throws<TableStoreException>(() => Open()).Failure);

        bytes[^1] ^= 1;
        await File.WriteAllBytesAsync(Log(), bytes, TestContext.Current.CancellationToken);
        await using var store = Open();
        Assert.Equal(2UL, Restore(store).PromisedBallot.Round);
    }

    [Fact]
    public async Task Damage_before_intact_records_is_refused()
    {
        await WriteAsync(3);
        var log = Log();
        var bytes = await ReadFramesAsync();
        var first = bytes.Length / 3;
        for (var at = 0; at < first; at++)
        {
            var damaged = (byte[])bytes.Clone();
            damaged[at] ^= 0x40;
            await File.WriteAllBytesAsync(log, damaged, TestContext.Current.CancellationToken);
            var refused = Assert.Throws<TableStoreException>(() => Open());
            Assert.Equal(TableStoreFailure.Damaged, refused.Failure);
            Assert.Contains(_path, refused.Message, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("identity")]
    [InlineData("checkpoint")]
    public async Task A_damaged_file_is_refused(string name)
    {
        await WriteAsync(3);
        var file = Path.Combine(_path, name);
        var bytes = await File.ReadAllBytesAsync(file, TestContext.Current.CancellationToken);
        bytes[^1] ^= 1;
        await File.WriteAllBytesAsync(file, bytes, TestContext.Current.CancellationToken);
        Assert.Equal(TableStoreFailure.Damaged, Assert.Throws<TableStoreException>(() => Open()).Failure);
    }

    [Theory]
    [InlineData("identity")]
    [InlineData("log-0")]
    [InlineData("checkpoint")]
    public async Task A_missing_file_is_refused(string name)
    {
        await WriteAsync(3);
        File.Delete(Path.Combine(_path, name));
        Assert.Equal(TableStoreFailure.Damaged, Assert.Throws<TableStoreException>(() => Open()).Failure);
    }

    /// <summary>A value of megabytes is full of what could be the length of a frame; to check each of them would take minutes.</summary>
    [Fact]
    public async Task Torn_write_of_megabytes_is_cut_off()
    {
        const int MostLikeLengths = 0x2000;
        var written = await WriteAsync(3);
        var payload = new byte[4 << 20];
        for (var at = 0; at < payload.Length; at += sizeof(int))
        {
            System.Buffers.Binary.BinaryPrimitives.WriteInt32LittleEndian(payload.AsSpan(at), MostLikeLengths + (at & 0xff));
        }

        var log = Log();
        var torn = LogFrame.Encode(4, payload)[..^1];
        await File.WriteAllBytesAsync(log, [.. await ReadFramesAsync(), .. torn], TestContext.Current.CancellationToken);
        var start = System.Diagnostics.Stopwatch.GetTimestamp();
        await using var store = Open();
        TestContext.Current.TestOutputHelper?.WriteLine($"{System.Diagnostics.Stopwatch.GetElapsedTime(start)}");
        AssertSame(written, Restore(store));
    }

    /// <summary>As on Windows, while a scanner of viruses reads it.</summary>
    [Fact]
    public async Task Old_log_that_cannot_be_deleted_is_ignored()
    {
        Directory.CreateDirectory(Path.Combine(_path, "log-00", "in use"));
        var written = await WriteAsync(50);
        Directory.Delete(Path.Combine(_path, "log-00"), recursive: true);
        await using var store = Open();
        AssertSame(written, Restore(store));
    }

    [Fact]
    public async Task Leftovers_of_an_unfinished_checkpoint_are_ignored()
    {
        var written = await WriteAsync(3);
        await File.WriteAllBytesAsync(Path.Combine(_path, "checkpoint.tmp"), [1, 2, 3], TestContext.Current.CancellationToken);
        await File.WriteAllBytesAsync(Path.Combine(_path, "log-1"), [], TestContext.Current.CancellationToken);
        await using var store = Open();
        AssertSame(written, Restore(store));
    }
}
