using Gossip.Coordination;
using Xunit;
using static Gossip.Tests.Coordination.BackupFormatTests;

namespace Gossip.Tests.Coordination;

public sealed class ChunkedMemoryBufferTests
{
    private const int Mebibyte = 1024 * 1024;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(1000)]
    [InlineData(Mebibyte)]
    [InlineData(Mebibyte + 1)]
    public void Bytes_are_read_as_written_across_chunks(int pieceBytes)
    {
        var bytes = new byte[3 * Mebibyte];
        new Random(1).NextBytes(bytes);
        using var copy = new ChunkedMemoryBuffer();
        using var read = new MemoryStream();

        foreach (var piece in bytes.Chunk(pieceBytes))
        {
            copy.Write(piece);
        }

        copy.Position = 0;
        copy.CopyTo(read, pieceBytes);

        Assert.True(bytes.AsSpan().SequenceEqual(read.ToArray()));
    }

    [Fact]
    public void Full_copy_allocates_its_size_and_takes_no_further_byte()
    {
        var piece = new byte[Mebibyte];
        using var copy = new ChunkedMemoryBuffer();
        var before = GC.GetAllocatedBytesForCurrentThread();

        while (copy.Length < ChunkedMemoryBuffer.MaxBytes)
        {
            copy.Write(piece);
        }

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, GossipStore.MaxSize, ChunkedMemoryBuffer.MaxBytes + Mebibyte);
        Assert.Throws<IOException>(() => copy.WriteByte(0));
    }

    [Fact]
    public async Task Error_of_a_full_copy_names_its_purpose_and_a_remedy()
    {
        using var copy = new ChunkedMemoryBuffer { Position = ChunkedMemoryBuffer.MaxBytes };
        using var reader = new BackupReader(new MemoryStream(File(Header())), copy, Token);

        var error = await Assert.ThrowsAsync<IOException>(() => reader.ReadAsync());

        Assert.StartsWith("The import cannot keep its temporary copy of the backup.", error.Message, StringComparison.Ordinal);
        Assert.EndsWith("to a writable folder with free space, or import from a file.", error.Message, StringComparison.Ordinal);
    }
}
