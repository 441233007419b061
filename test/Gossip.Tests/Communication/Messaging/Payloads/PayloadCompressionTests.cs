using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Gossip.Messaging;
using Xunit;

namespace Gossip.Tests.Messaging.Payloads;

[Virtual]
public sealed class PayloadCompressionTests
{
    private const int Type = MessagingCluster.Type;
    private const int Large = 20_000;
    private static readonly string Text = string.Concat(Enumerable.Range(0, Large / 8).Select(i => $"line {i % 97:000}\n"));

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Delivery.Reliable, true)]
    [InlineData(Delivery.BestEffort, true)]
    [InlineData(Delivery.BestEffort, false)]
    public async Task Compressed_message_is_smaller_and_arrives_unchanged(Delivery delivery, bool toAll)
    {
        var plain = await SendAsync(null);
        var brotli = await SendAsync(BrotliCompressor.Default);
        var snappy = await SendAsync(SnappyCompressor.Default);
        Assert.True(plain > Large, $"{plain}");
        Assert.InRange(brotli, 1, Large / 4);
        Assert.InRange(snappy, 1, Large / 4);
        Assert.InRange(await SendAsync(ZstandardCompressor.Default), 1, Large / 4);
        Assert.NotEqual(brotli, snappy);

        async Task<int> SendAsync(IPayloadCompressor? compressor)
        {
            var (cluster, sizes) = Cluster(2, compressor);
            var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
            string? received = null;
            using var handler = b.Messages.Handle(Type, (context, _) =>
            {
                received = context.ReadText();
                Assert.Equal(Text.Length, context.Size);
                return default;
            });
            sizes.Clear();
            var options = new SendOptions { Delivery = delivery };
            var result = await cluster.Run(
                a.Messages.SendAsync(toAll ? Target.All : Target.Node(b.Id), Type, MessagePayload.FromText(Text), options, Token).AsTask());
            await cluster.RunUntil(() => received is not null);
            Assert.True(result.Succeeded);
            Assert.Equal(Text, received);
            return sizes.Max();
        }
    }

    [Fact]
    public async Task Requests_and_replies_are_compressed()
    {
        var (cluster, sizes) = Cluster(2, SnappyCompressor.Default);
        using var handler = cluster.Nodes[1].Messages.HandleRequest(Type, (context, _) => new(MessagePayload.FromText(context.ReadText() + "!")));
        var reply = await cluster.Run(
            cluster.Nodes[0].Messages.RequestAsync(cluster.Nodes[1].Id, Type, MessagePayload.FromText(Text), cancellationToken: Token));
        Assert.Equal(Text + "!", reply.ReadText());
        Assert.Equal(PayloadKind.Text, reply.Kind);
        Assert.InRange(sizes.Max(), 1, Large / 4);
    }

    /// <summary>A payload that fits into one frame after compression needs no parts. Otherwise the compressed payload is split.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Large_payload_is_compressed_before_it_is_split_into_parts(bool isHard)
    {
        var (cluster, sizes) = Cluster(2, BrotliCompressor.Default);
        var payload = new byte[3 * GossipMessaging.MaxMessageSize];
        new Random(5).NextBytes(payload.AsSpan(0, isHard ? payload.Length / 2 : 0)); // the other half becomes almost nothing
        using var handler = cluster.Nodes[1].Messages.HandleRequest(Type, (context, _) => new(context.Payload));
        using var messages = cluster.Nodes[1].Messages.Handle(
            Type,
            (context, _) => context.ReadBytes().Span.SequenceEqual(payload) ? default : throw new InvalidOperationException("Other bytes."));
        var options = new RequestOptions { Timeout = TimeSpan.FromMinutes(1) };
        var reply = await cluster.Run(cluster.Nodes[0].Messages.RequestAsync(cluster.Nodes[1].Id, Type, MessagePayload.FromBytes(payload), options, Token));
        Assert.True(reply.ReadBytes().Span.SequenceEqual(payload));
        var sending = cluster.Nodes[0].Messages.SendAsync(
            Target.All, Type, MessagePayload.FromBytes(payload), new SendOptions { Timeout = TimeSpan.FromMinutes(1) }, Token);
        Assert.True((await cluster.Run(sending.AsTask())).Succeeded);
        Assert.InRange(sizes.Sum(size => (long)size), isHard ? 3L * payload.Length / 2 : 1, isHard ? 2L * payload.Length : payload.Length / 10);
    }

    [Fact]
    public async Task Broadcast_that_fits_only_when_compressed_is_gossiped()
    {
        var (cluster, _) = Cluster(2, SnappyCompressor.Default, BrotliCompressor.Default);
        var (a, b) = (cluster.Nodes[0], cluster.Nodes[1]);
        a.MaxBroadcast = Large / 4; // it fits only when it is compressed
        string? received = null;
        using var handler = b.Messages.Handle(Type, (context, _) =>
        {
            received = context.ReadText();
            return default;
        });
        await cluster.Run(
            a.Messages.SendAsync(Target.All, Type, MessagePayload.FromText(Text), new SendOptions { Delivery = Delivery.BestEffort }, Token).AsTask());
        await cluster.RunUntil(() => received is not null);
        Assert.Equal(Text, received);
        Assert.Equal(1, a.Broadcasted);
    }

    [Fact]
    public async Task Small_or_incompressible_payload_is_sent_uncompressed()
    {
        var (cluster, sizes) = Cluster(2, BrotliCompressor.Default);
        using var handler = cluster.Nodes[1].Messages.Handle(Type, (_, _) => default);
        var noise = new byte[Large];
        new Random(1).NextBytes(noise);
        await SendAsync(noise);
        Assert.InRange(sizes.Max(), Large, Large + 200);
        await SendAsync(new byte[MessageLimits.DefaultCompressAbove]);
        Assert.InRange(sizes.Max(), MessageLimits.DefaultCompressAbove, MessageLimits.DefaultCompressAbove + 200);
        await SendAsync(new byte[MessageLimits.DefaultCompressAbove + 1]);
        Assert.InRange(sizes.Max(), 1, MessageLimits.DefaultCompressAbove / 2);
        foreach (var delivery in Enum.GetValues<Delivery>())
        {
            await SendAsync(new byte[Large], new SendOptions { MayCompress = false, Delivery = delivery });
            Assert.InRange(sizes.Max(), Large, Large + 200);
        }

        async Task SendAsync(byte[] payload, SendOptions? options = null)
        {
            sizes.Clear();
            Assert.True((await cluster.Run(
                cluster.Nodes[0].Messages.SendAsync(Target.All, Type, MessagePayload.FromBytes(payload), options, Token).AsTask())).Succeeded);
        }
    }

    /// <summary>
    /// a and b have Snappy, and c does not. No node sends c a payload that it cannot read, and a message to several nodes uses a compression that all know.
    /// </summary>
    [Fact]
    public async Task Receiver_gets_only_compressions_that_it_supports()
    {
        var cluster = new MessagingCluster();
        var a = cluster.Add([], With(SnappyCompressor.Default, BrotliCompressor.Default));
        var b = cluster.Add([], With(SnappyCompressor.Default));
        var c = cluster.Add([]);
        cluster.Publish(); // now all see what each has
        List<(NodeId To, int Id)> seen = [];
        cluster.Network.Cut = (_, to, packet) =>
        {
            if (CompressionOf(packet) is { } id)
            {
                seen.Add((cluster.Nodes.Single(node => node.LocalEndpoint == to).Id, id));
            }

            return false;
        };
        foreach (var node in cluster.Nodes)
        {
            node.Messages.Handle(Type, (_, _) => default);
        }

        await SendAsync(a, Target.Node(b.Id));
        await SendAsync(a, Target.Node(c.Id));
        await SendAsync(a, Target.Nodes(b.Id, c.Id));
        await SendAsync(b, Target.Node(c.Id));
        await SendAsync(c, Target.Node(a.Id));
        Assert.Equal([(b.Id, 2), (c.Id, 1), (b.Id, 1), (c.Id, 1), (c.Id, 0), (a.Id, 0)], seen);

        async Task SendAsync(TestNode from, Target target) =>
            Assert.True((await cluster.Run(from.Messages.SendAsync(target, Type, MessagePayload.FromText(Text), cancellationToken: Token).AsTask())).Succeeded);
    }

    [Fact]
    public async Task Compressed_payload_with_an_invalid_size_is_refused()
    {
        var cluster = new MessagingCluster();
        var a = cluster.Add([]);
        var b = cluster.Add([], new MessagingOptions { MaxInflatedSize = 4096 });
        using var handler = b.Messages.Handle(Type, (_, _) => default);
        var compression = new PayloadCompression(With(BrotliCompressor.Default));
        var good = compression.CompressForAll(MessagePayload.FromBytes(new byte[4096]));
        Assert.Equal(1, good.CompressorId);
        Assert.Null(await SendAsync(good));
        Assert.Contains(
            "4097 bytes, but the receiver's MessagingOptions.MaxInflatedSize allows 4096",
            await SendAsync(compression.CompressForAll(MessagePayload.FromBytes(new byte[4097]))),
            StringComparison.Ordinal);
        Assert.Contains("2147483647 bytes", await SendAsync(WithSize(good, int.MaxValue)), StringComparison.Ordinal);
        foreach (var wrong in new[]
        {
            WithSize(good, 4095),
            WithSize(good, 0),
            WithSize(good, -1),
            good.WithBytes(1, new byte[3]),
            good.WithBytes(1, new byte[] { 1, 0, 0, 0 }),
        })
        {
            Assert.Equal(Refusal.Malformed, await SendAsync(wrong));
        }

        async Task<string?> SendAsync(MessagePayload payload)
        {
            var result = await cluster.Run(a.Messages.SendAsync(Target.All, Type, payload, cancellationToken: Token).AsTask());
            return Assert.Single(result.Targets).Error;
        }

        static MessagePayload WithSize(MessagePayload payload, int size)
        {
            var bytes = payload.Encoded.ToArray();
            BinaryPrimitives.WriteInt32LittleEndian(bytes, size);
            return payload.WithBytes(payload.CompressorId, bytes);
        }
    }

    /// <summary>A hundred times the letter a, as gossip.proto describes it: the size, of Snappy the CRC-32C, the compressed bytes.</summary>
    [Theory]
    [InlineData(1, "64000000" + "8b31000020c2d8000e5cc3097136800b7058de06")]
    [InlineData(2, "64000000" + "99ada35e" + "64" + "0061" + "fe0100" + "8a0100")]
    public void Documented_compressed_payloads_are_readable(int id, string hex)
    {
        var compression = new PayloadCompression(With(SnappyCompressor.Default));
        Assert.True(compression.TryDecode(id, Convert.FromHexString(hex), out var payload, out _));
        Assert.Equal(new string('a', 100), Encoding.UTF8.GetString(payload));
    }

    [Fact]
    public void Snappy_detects_every_changed_byte()
    {
        var source = Encoding.UTF8.GetBytes(Text[..500]);
        var block = new byte[500];
        Assert.True(SnappyCompressor.Default.TryCompress(source, block, out var written));
        var plain = new byte[500];
        Assert.True(SnappyCompressor.Default.TryDecompress(block.AsSpan(0, written), plain));
        Assert.Equal(source, plain);
        for (var i = 0; i < written; i++)
        {
            var changed = block[..written];
            changed[i] ^= 0x11;
            Assert.False(SnappyCompressor.Default.TryDecompress(changed, plain) && !plain.AsSpan().SequenceEqual(source), $"{i}");
        }

        // 0x7fffffff bytes in a few: the decoder would allocate them.
        Assert.False(SnappyCompressor.Default.TryDecompress([0, 0, 0, 0, 0xff, 0xff, 0xff, 0xff, 0x07, 0], plain));
        Assert.False(SnappyCompressor.Default.TryCompress(source, block.AsSpan(0, 20), out _));
    }

    [Fact]
    public async Task Payload_is_sent_uncompressed_when_the_compressor_throws()
    {
        var (cluster, sizes) = Cluster(2, new Nothing(64, throws: true), BrotliCompressor.Default);
        using var handler = cluster.Nodes[1].Messages.HandleRequest(Type, (context, _) => new(context.Payload));
        var reply = await cluster.Run(
            cluster.Nodes[0].Messages.RequestAsync(cluster.Nodes[1].Id, Type, MessagePayload.FromText(Text), cancellationToken: Token));
        Assert.Equal(Text, reply.ReadText());
        Assert.True(sizes.Max() > Large);
        var broken = new MessagePayload(PayloadKind.Text, new byte[] { 100, 0, 0, 0, 1 }, compressorId: 64);
        var error = await Assert.ThrowsAsync<RequestRefusedException>(
            () => cluster.Run(cluster.Nodes[0].Messages.RequestAsync(cluster.Nodes[1].Id, Type, broken, cancellationToken: Token)));
        Assert.Contains(Refusal.Malformed, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Invalid_compression_options_throw()
    {
        Assert.Throws<ArgumentOutOfRangeException>(() => new MessagingOptions { CompressAbove = 63 }.Validate());
        Assert.Throws<ArgumentOutOfRangeException>(() => new MessagingOptions { MaxInflatedSize = 1023 }.Validate());
        Assert.Throws<ArgumentException>(() => With(BrotliCompressor.Default, BrotliCompressor.Default).Validate());
        foreach (var id in new[] { -1, 0, 1, 256 })
        {
            Assert.Throws<ArgumentException>(() => With(new Nothing(id)).Validate());
        }

        With(new Nothing(64)).Validate();
    }

    /// <summary>Records the size of each packet once. The cluster's clock runs on while a payload is compressed, so some packets are sent again.</summary>
    private static (MessagingCluster Cluster, List<int> Sizes) Cluster(int count, params IPayloadCompressor?[] compressors)
    {
        var cluster = MessagingCluster.Of(count, options: With([.. compressors.OfType<IPayloadCompressor>()]));
        cluster.Publish(); // now all see what each has
        List<int> sizes = [];
        HashSet<string> seen = new(StringComparer.Ordinal);
        cluster.Network.Cut = (_, _, packet) =>
        {
            if (seen.Add(Convert.ToHexString(SHA256.HashData(packet))))
            {
                sizes.Add(packet.Length);
            }

            return false;
        };
        return (cluster, sizes);
    }

    private static MessagingOptions With(params IPayloadCompressor[] compressors)
    {
        var options = new MessagingOptions();
        foreach (var compressor in compressors)
        {
            options.Compressors.Add(compressor);
        }

        return options;
    }

    /// <summary>Of an envelope the compression; null for what is none.</summary>
    private static int? CompressionOf(byte[] packet)
    {
        var reader = new Gossip.Wire.WireReader(packet.AsSpan(Gossip.Wire.PacketHeader.Size));
        while (reader.Next())
        {
            if (reader.Field == (int)Gossip.Wire.MessageKind.Envelope
                && Envelope.TryReadShort(reader.Bytes, MessageMode.Reliable, sequence: 1, created: 0, out var envelope))
            {
                return envelope.Compression;
            }
        }

        return null;
    }

    private sealed class Nothing(int id, bool throws = false) : IPayloadCompressor
    {
        public int Id => id;

        public string Name => "nothing";

        public bool TryCompress(ReadOnlySpan<byte> source, Span<byte> destination, out int written)
        {
            written = 0;
            return throws ? throw new NotSupportedException() : false;
        }

        public bool TryDecompress(ReadOnlySpan<byte> source, Span<byte> destination) => throw new NotSupportedException();
    }
}
