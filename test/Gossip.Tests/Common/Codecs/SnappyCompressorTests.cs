using System.Security.Cryptography;
using System.Text;
using Xunit;

namespace Gossip.Tests.Codecs;

/// <summary>Nodes of version 0.1 and today's exchange Snappy payloads: both write the same bytes.</summary>
public sealed class SnappyCompressorTests
{
    private const int NoiseSize = 100_000; // more than one fragment of the format, which has 64 KiB

    /// <summary>
    /// The hashes are those of the blocks that the release wrote.
    /// Should a new version of the library write other bytes, check that the release reads them before you change a hash.
    /// </summary>
    [Theory]
    [InlineData("text", "e01f4686b02ee139a2ae321b3aa6f8fbeb93fdc4293081759634cce5d3568433")]
    [InlineData("zeros", "b995d5a62cb455bc77dd29841a00e67673bbadba84e5221e4225b6604d22866d")]
    [InlineData("noise around text", "ca789559a9619ff85a637ca6e574fdf364a24d121109c14d2d280517dbc1a3c1")]
    public void Snappy_blocks_have_the_bytes_of_the_first_release(string kind, string hash)
    {
        var payload = Payload(kind);
        var block = new byte[payload.Length];
        Assert.True(SnappyCompressor.Default.TryCompress(payload, block, out var written));
        Assert.Equal(hash, Convert.ToHexStringLower(SHA256.HashData(block.AsSpan(0, written))));

        var plain = new byte[payload.Length];
        Assert.True(SnappyCompressor.Default.TryDecompress(block.AsSpan(0, written), plain));
        Assert.Equal(payload, plain);
    }

    /// <summary>The block declares 1 GiB, which the decoder would allocate.</summary>
    [Fact]
    public void Snappy_block_of_another_size_is_refused_before_allocation()
    {
        byte[] block = [0, 0, 0, 0, 0x80, 0x80, 0x80, 0x80, 0x04, 0];
        var before = GC.GetAllocatedBytesForCurrentThread();
        Assert.False(SnappyCompressor.Default.TryDecompress(block, new byte[100]));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1024 * 1024);
    }

    private static byte[] Payload(string kind)
    {
        var text = Encoding.UTF8.GetBytes(string.Concat(Enumerable.Range(0, 2500).Select(i => $"line {i % 97:000}\n")));
        var noise = new byte[NoiseSize];
        new Random(1).NextBytes(noise);
        return kind switch
        {
            "text" => text,
            "zeros" => new byte[2 * NoiseSize],
            _ => [.. noise, .. text, .. noise],
        };
    }
}
