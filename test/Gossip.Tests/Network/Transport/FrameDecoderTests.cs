using System.Buffers.Binary;
using Gossip.Transport;
using Xunit;

namespace Gossip.Tests.Transport;

public sealed class FrameDecoderTests
{
    private const int MaxFrameSize = 1 << 20;

    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(5000)]
    [InlineData(1 << 22)]
    public void Decoder_reads_the_same_packets_from_pieces_of_any_size(int pieceSize)
    {
        int[] sizes = [1, 3, 100, FrameDecoder.InitialSize, 200_000, 2, FrameDecoder.InitialSize - 4, MaxFrameSize, 1];
        var random = new Random(7);
        var packets = sizes.Select(size => RandomPacket(random, size)).ToArray();
        var stream = packets.SelectMany(Frame).ToArray();
        using var decoder = new FrameDecoder(MaxFrameSize);
        var read = new List<byte[]>();

        for (var offset = 0; offset < stream.Length;)
        {
            var free = decoder.GetMemory();
            var count = Math.Min(pieceSize, Math.Min(free.Length, stream.Length - offset));
            stream.AsSpan(offset, count).CopyTo(free.Span);
            decoder.Advance(count);
            offset += count;
            while (decoder.TryRead(out var packet))
            {
                read.Add(packet.ToArray());
            }
        }

        Assert.True(decoder.IsEmpty);
        Assert.Equal(packets, read, static (expected, actual) => expected.AsSpan().SequenceEqual(actual));
    }

    [Fact]
    public void Announced_length_allocates_no_buffer_in_advance()
    {
        using var decoder = new FrameDecoder(MaxFrameSize);

        Feed(decoder, LengthPrefix(MaxFrameSize));
        Assert.False(decoder.TryRead(out _));
        _ = decoder.GetMemory();
        Assert.Equal(FrameDecoder.InitialSize, decoder.Capacity);

        Feed(decoder, new byte[decoder.GetMemory().Length]);
        _ = decoder.GetMemory();
        Assert.Equal(2 * FrameDecoder.InitialSize, decoder.Capacity);
    }

    [Fact]
    public void Buffer_shrinks_after_a_large_frame()
    {
        using var decoder = new FrameDecoder(MaxFrameSize);
        ReadOnlySpan<byte> rest = Frame(new byte[MaxFrameSize]);
        while (!rest.IsEmpty)
        {
            var count = Math.Min(decoder.GetMemory().Length, rest.Length);
            Feed(decoder, rest[..count]);
            rest = rest[count..];
        }

        Assert.True(decoder.TryRead(out _));
        _ = decoder.GetMemory();
        Assert.Equal(FrameDecoder.InitialSize, decoder.Capacity);
    }

    [Theory]
    [InlineData(MaxFrameSize, 256 * 1024)]
    [InlineData(50_000, 64 * 1024)]
    public void Buffer_grows_at_once_only_to_a_size_that_the_peer_has_sent(uint announced, int capacity)
    {
        using var decoder = new FrameDecoder(MaxFrameSize);
        using var stream = new MemoryStream(Frame(new byte[200_000]));
        ReadPacket(decoder, stream);

        Feed(decoder, LengthPrefix(announced));
        Feed(decoder, new byte[decoder.GetMemory().Length]);
        Assert.Equal(FrameDecoder.InitialSize, decoder.Capacity);
        _ = decoder.GetMemory();

        Assert.Equal(capacity, decoder.Capacity);
    }

    [Fact]
    public void Read_of_a_large_frame_takes_little_of_the_next_one()
    {
        var packet = RandomPacket(new Random(7), 70_000);
        using var decoder = new FrameDecoder(MaxFrameSize);
        using var stream = new MemoryStream([.. Frame(packet), .. Frame(packet)]);

        Assert.Equal(packet, ReadPacket(decoder, stream));
        Assert.InRange(stream.Position, 70_000, 71_000);
        Assert.Equal(packet, ReadPacket(decoder, stream));
    }

    [Theory]
    [InlineData(0u)]
    [InlineData(MaxFrameSize + 1u)]
    [InlineData(uint.MaxValue)]
    public void Frame_length_outside_the_limits_is_refused(uint length)
    {
        using var decoder = new FrameDecoder(MaxFrameSize);
        Feed(decoder, LengthPrefix(length));

        Assert.Throws<InvalidDataException>(() => decoder.TryRead(out _));
    }

    internal static byte[] LengthPrefix(uint length)
    {
        var prefix = new byte[FrameFormat.LengthSize];
        BinaryPrimitives.WriteUInt32LittleEndian(prefix, length);
        return prefix;
    }

    internal static byte[] Frame(byte[] packet) => [.. LengthPrefix((uint)packet.Length), .. packet];

    internal static byte[] RandomPacket(Random random, int size)
    {
        var packet = new byte[size];
        random.NextBytes(packet);
        return packet;
    }

    private static byte[] ReadPacket(FrameDecoder decoder, Stream stream)
    {
        ReadOnlyMemory<byte> packet;
        while (!decoder.TryRead(out packet))
        {
            decoder.Advance(stream.ReadAtLeast(decoder.GetMemory().Span, minimumBytes: 1));
        }

        return packet.ToArray();
    }

    private static void Feed(FrameDecoder decoder, ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(decoder.GetMemory().Span);
        decoder.Advance(bytes.Length);
    }
}
