using System.Security.Cryptography;
using Gossip.Tests.Node;
using Gossip.Tests.Performance;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Messaging.Streams;

/// <summary>Requests and failure detection during a long stream at full speed.</summary>
[Collection(MeasuredAlone.Name)]
[Real]
public sealed class LongStreamTests
{
    private const int Type = 142;
    private const int MiB = 1 << 20;

    private static readonly int Size = LongAttribute.Size(sample: 64, whole: 1024);

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    [Long(IsSampled = true)]
    public async Task Requests_are_answered_and_members_stay_alive_during_a_long_stream()
    {
        await using var cluster = new LocalCluster();
        await cluster.AddAsync(options => (options.Profile, options.SilenceTimeout) = (GossipProfile.Lan, null));
        await cluster.AddAsync(options => (options.Profile, options.SilenceTimeout) = (GossipProfile.Lan, null));
        await cluster.FormedAsync();
        var (a, b) = cluster.Pair();
        using var answers = b.Messages.HandleRequest(Type, (context, _) => new(context.Payload));
        using var handler = b.Streams.Handle(Type, async (stream, token) =>
        {
            var hash = await SHA256.HashDataAsync(stream.AsStream(), token);
            await stream.Output.WriteAsync(hash, token);
        });

        await using var stream = await a.OpenAsync(b, Type);
        var sending = SendAsync(stream);
        var requests = 0;
        while (!sending.IsCompleted)
        {
            await a.Messages.RequestAsync(b.Id, Type, MessagePayload.FromText("?"), cancellationToken: Token);
            requests++;
        }

        Assert.Equal(await sending, await stream.ReadAllAsync().InTime());
        Assert.True(requests > 10, $"{requests} requests were answered meanwhile");
        Assert.All(cluster.Nodes, node => Assert.Equal(0, node.RuntimeOrNull!.Counters.Deaths.Value));
        Assert.Equal((long)Size * MiB, b.Streams.Service.Counters.BytesIn.Value);
        await stream.DisposeAsync();
        await cluster.NothingLeftAsync();
        TestContext.Current.TestOutputHelper?.WriteLine($"{requests} requests were answered meanwhile.");
    }

    /// <summary>Sends bytes without equal blocks, and returns their hash.</summary>
    private static async Task<byte[]> SendAsync(GossipStream stream)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var block = new byte[MiB / 4];
        new Random(1).NextBytes(block);
        for (var i = 0; i < Size * 4; i++)
        {
            BitConverter.TryWriteBytes(block, i);
            hash.AppendData(block);
            await stream.Output.WriteAsync(block, Token);
        }

        await stream.Output.CompleteAsync();
        return hash.GetHashAndReset();
    }
}
