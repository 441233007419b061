using System.Security.Cryptography;
using Gossip.Coordination;
using Gossip.Paxos;
using Gossip.Tests.Hostile;
using Gossip.Tests.Wire;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Coordination;

/// <summary>The bytes of a backup, as <c>BackupWriter</c> writes them and <c>BackupReader</c> checks them.</summary>
public sealed class BackupFormatTests
{
    private static readonly byte[] Golden = WireDocument.Dump("Backup");
    private static readonly StoreBackup Described = new(1000, new DateTimeOffset(2027, 1, 1, 0, 0, 0, TimeSpan.Zero), "app/", 2, 48 + 9 + 4 + 48 + 11 + 3);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Backup_matches_the_documented_bytes()
    {
        using var file = new MemoryStream();
        using var writer = new BackupWriter(file, Token);
        StorePage[] pages =
        [
            new(1000, TimeSpan.FromMinutes(1), [new StoredEntry("app/color", PayloadKind.Text, "blue"u8.ToArray(), 7)]),
            new(
                1000,
                TimeSpan.FromMinutes(1),
                [new StoredEntry("app/session", PayloadKind.Bytes, new byte[] { 1, 2, 3 }, 8) { Expires = TimeSpan.FromMinutes(2) }]),
        ];

        Assert.Equal(Described, await writer.WriteAsync(pages.ToAsyncEnumerable(), "app/", Described.Time));
        Assert.Equal(Convert.ToHexStringLower(Golden), Convert.ToHexStringLower(file.ToArray()));
        Assert.Equal(Described, await VerifyAsync(Golden));
    }

    [Fact]
    public async Task Backup_with_any_cut_any_flipped_bit_or_more_bytes_is_refused()
    {
        await AssertRefusedAsync([.. Golden, 0]);
        for (var i = 0; i < Golden.Length; i++)
        {
            await AssertRefusedAsync(Golden[..i]);
            for (var bit = 0; bit < 8; bit++)
            {
                await AssertRefusedAsync([.. Golden[..i], (byte)(Golden[i] ^ (1 << bit)), .. Golden[(i + 1)..]]);
            }
        }
    }

    [Fact]
    public async Task Empty_input_is_not_called_damaged()
    {
        Assert.StartsWith("The input is empty", (await AssertRefusedAsync([])).Message, StringComparison.Ordinal);
        Assert.StartsWith("The backup is damaged", (await AssertRefusedAsync(Golden[..1])).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Intact_frames_of_two_backups_are_refused_together()
    {
        var (one, other) = (File(Header(), Block(Entry("a"))), File(Header(), Block(Entry("b"))));
        var headerEnd = BackupFormat.Signature.Length + LogFrame.HeaderSize + Header().Length;
        var blockEnd = headerEnd + LogFrame.HeaderSize + Block(Entry("a")).Length;

        Assert.Contains(
            "its checksum",
            (await AssertRefusedAsync([.. one[..headerEnd], .. other[headerEnd..blockEnd], .. one[blockEnd..]])).Message,
            StringComparison.Ordinal);
    }

    [Fact]
    public async Task Content_that_no_export_writes_is_refused()
    {
        await AssertRefusedAsync(File(Header(), Block(Entry("b"), Entry("a"))));
        await AssertRefusedAsync(File(Header(), Block(Entry("a")), Block(Entry("a"))));
        await AssertRefusedAsync(File(Header(prefix: "b"), Block(Entry("a"))));
        await AssertRefusedAsync(File(Header(), Block(Entry(""))));
        await AssertRefusedAsync(File(Header(), Block(Entry("\uFFFD"))));
        await AssertRefusedAsync(File(Header(), Block(Entry("a") with { TimeToLive = TimeSpan.MaxValue })));
        await AssertRefusedAsync(File(Header(), Block()));
        await AssertRefusedAsync(File(Header(version: -1)));
        await AssertRefusedAsync(File(WireEncoding.Encode(new BackupHeader(1, 1, long.MaxValue, ""), BackupHeader.Write)));
    }

    [Fact]
    public async Task Later_fields_are_skipped_and_a_later_format_is_refused()
    {
        Assert.Equal(1, (await VerifyAsync(File(LaterVersion.Extend(Header(), []), LaterVersion.Extend(Block(Entry("a")), [1])))).Count);
        await AssertRefusedAsync(File(WireEncoding.Encode(new BackupHeader(2, 1, 1, ""), BackupHeader.Write)), StoreBackupFailure.Unsupported);
    }

    /// <summary>The mutated bytes get valid checksums, because otherwise they would never reach the parsers.</summary>
    [Fact]
    public void Mutated_frames_are_read_or_refused()
    {
        var (header, block) = (Header(), Block(Entry("a"), Entry("b") with { TimeToLive = TimeSpan.FromDays(1), NewerFields = new byte[2] }));
        var rounds = Fuzz.EngineRounds;

        Fuzz.Run("backup header", [header], fixedBound: 64 * 1024, boundPerByte: 32, input => Read(File(input.ToArray(), block)), rounds);
        Fuzz.Run("backup block", [block], fixedBound: 64 * 1024, boundPerByte: 64, input => Read(File(header, input.ToArray())), rounds);
        Fuzz.Run("backup", [Golden], fixedBound: BackupFormat.MaxFrameBytes + (64 * 1024), boundPerByte: 64, input => Read(input.ToArray()), rounds);

        // A stream in memory completes at once. The exception is not thrown again, which would take most of the time.
        static void Read(byte[] file) =>
            Assert.True(VerifyAsync(file) is { IsCompletedSuccessfully: true } or { Exception.InnerException: StoreBackupException });
    }

    internal static byte[] Header(long version = 1, string prefix = "") => WireEncoding.Encode(new BackupHeader(1, version, 1, prefix), BackupHeader.Write);

    internal static byte[] Block(params BackupEntry[] entries) => WireEncoding.Encode(new BackupBlock([.. entries]), BackupBlock.Write);

    internal static BackupEntry Entry(string key, int size = 1) => new(key, PayloadKind.Bytes, new byte[size]);

    /// <summary>Builds a backup with valid checksums around any payloads.</summary>
    internal static byte[] File(params byte[][] payloads)
    {
        using var file = new MemoryStream();
        file.Write(BackupFormat.Signature);
        foreach (var (number, payload) in payloads.Index())
        {
            file.Write(LogFrame.Encode(number, payload));
        }

        file.Write(LogFrame.Encode(payloads.Length, WireEncoding.Encode(new BackupBlock([], SHA256.HashData(file.ToArray())), BackupBlock.Write)));
        return file.ToArray();
    }

    private static Task<StoreBackup> VerifyAsync(byte[] file) => StoreBackup.VerifyAsync(new MemoryStream(file), Token);

    private static async Task<StoreBackupException> AssertRefusedAsync(byte[] file, StoreBackupFailure failure = StoreBackupFailure.Damaged)
    {
        var error = await Assert.ThrowsAsync<StoreBackupException>(() => VerifyAsync(file));
        Assert.Equal(failure, error.Failure);
        return error;
    }
}
