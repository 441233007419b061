using Gossip.Topics;
using Xunit;

namespace Gossip.Tests.Messaging.Topics;

/// <summary>A known head only saves time.</summary>
public sealed class PublicationTests
{
    private static readonly NodeId Self = NodeId.Derive("test", "self");

    /// <summary>Neighbours differ in at most one field of the head.</summary>
    private static readonly Publication[] Samples =
    [
        new("a.b", 300, MessagePayload.Empty, false, []),
        new("a.b", 300, MessagePayload.FromBytes(new byte[] { 1, 2, 3 }), false, []) { Number = 7 },
        new("a.b", 300, MessagePayload.FromText("text"), true, [new("group", Self)]),
        new("a.b", 301, MessagePayload.FromText("text"), false, []) { Origin = new NodeInstance(Self, 2) },
        new("a.bc", 301, MessagePayload.FromText("text"), false, []),
    ];

    [Fact]
    public void Writing_with_a_head_gives_the_same_bytes()
    {
        Publication.Head? latest = null;
        foreach (var sample in Samples)
        {
            var buffer = new byte[sample.SizeBound];
            var size = sample.Write(buffer, Publication.Head.Of(sample, ref latest));
            Assert.Equal(sample.Encode().ToArray(), buffer[..size]);
        }
    }

    [Fact]
    public void Reading_with_a_head_gives_the_same_result()
    {
        const int Inputs = 5000;
        var (random, accepted) = (new Random(1), 0);
        var heads = Array.ConvertAll(Samples, static sample => new Publication.Head(sample));
        for (var i = 0; i < Inputs; i++)
        {
            var input = NextInput(random);
            var expected = Read(input, known: null);
            accepted += expected is null ? 0 : 1;
            Assert.All(heads, head => Assert.Equal(expected, Read(input, head)));
        }

        Assert.InRange(accepted, Inputs / 10, Inputs * 9 / 10);
    }

    private static byte[] NextInput(Random random)
    {
        // A second publication overwrites the fields of the first one's head.
        var bytes = Enumerable.Range(0, random.Next(1, 3)).SelectMany(_ => Samples[random.Next(Samples.Length)].Encode().ToArray()).ToArray();
        for (var left = random.Next(3); left > 0; left--)
        {
            bytes[random.Next(bytes.Length)] = random.Next(4) == 0 ? (byte)'*' : (byte)random.Next(256);
        }

        return random.Next(4) == 0 ? bytes[..random.Next(bytes.Length)] : bytes;
    }

    private static string? Read(byte[] input, Publication.Head? known) =>
        Publication.TryRead(input, Self, out var publication, known) ? Convert.ToHexString(publication.Encode().Span) : null;
}
