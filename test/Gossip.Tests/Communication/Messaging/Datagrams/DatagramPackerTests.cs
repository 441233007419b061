using Gossip.Messaging;
using Gossip.Tests.Performance;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Messaging.Datagrams;

public sealed class DatagramPackerTests
{
    private const int Type = 300;

    [Theory]
    [InlineData(0, 0)]
    [InlineData(64, 64)]
    [InlineData(0, 100)]
    [InlineData(0, 1200)]
    [InlineData(1024, 1024)]
    [Long(IsPatient = true)]
    public void Batches_hold_every_message_once_and_in_order(int smallest, int largest)
    {
        var random = new Random(largest);
        var host = new QuietHost();
        var packer = new DatagramPacker(host, QuietHost.Peer);
        var sent = Enumerable.Range(0, 30_000).Select(_ => random.GetItems<byte>([1, 2, 3], random.Next(smallest, largest + 1))).ToArray();
        var (datagrams, messages) = (0UL, 0UL);

        foreach (var content in sent)
        {
            while (!packer.TryAdd(Message(content)))
            {
                Check(packer.Take());
            }
        }

        Check(packer.Take());
        Assert.Equal((ulong)sent.Length, messages);

        void Check(DatagramBatch batch)
        {
            var pieces = batch.Buffer.Take(batch.Length).Chunk(batch.DatagramSize).ToArray();
            Assert.InRange(batch.DatagramSize, 1, host.MaxDatagramSize);
            Assert.InRange(pieces.Length, 1, 64); // the limits of Linux
            Assert.InRange(batch.Length + (pieces.Length * Gossip.Security.SealFormat.Overhead), 1, 65_507);
            foreach (var piece in pieces)
            {
                var body = piece.AsSpan(PacketHeader.Size);
                var reader = new WireReader(body);
                Assert.True(reader.Next());
                Assert.True(DatagramHeader.TryRead(reader.Bytes, out var header));
                Assert.Equal((QuietHost.Peer, ++datagrams, messages + 1), (header.Target, header.Number, header.FirstMessage));
                var end = 0;
                while (reader.Next())
                {
                    Assert.True(Envelope.TryReadShort(reader.Bytes, MessageMode.BestEffort, messages + 1, header.Created, out var envelope));
                    Assert.True(envelope.Payload.SequenceEqual(sent[messages++]));
                    end = reader.Position;
                }

                Assert.False(body[end..].ContainsAnyExcept((byte)0), "The padding has bytes that the buffer held earlier.");
                Assert.InRange(body.Length - end, 0, piece.Length / 8);
            }

            batch.Buffer.AsSpan().Fill(0xff);
            System.Buffers.ArrayPool<byte>.Shared.Return(batch.Buffer);
        }
    }

    [Fact]
    public void Batch_of_small_messages_has_dozens_of_full_datagrams()
    {
        var packer = new DatagramPacker(new QuietHost(), QuietHost.Peer);

        while (packer.TryAdd(Message(new byte[64])))
        {
            // Until the batch is full.
        }

        var batch = packer.Take();
        Assert.InRange(batch.Length / batch.DatagramSize, 40, 64);
        Assert.InRange(batch.Messages, 17 * 40, int.MaxValue);
    }

    private static LaneMessage Message(byte[] content) => new(MessageMode.BestEffort, Type, MessagePayload.FromBytes(content), MessageLimits.DefaultTimeout);
}
