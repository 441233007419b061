using System.Text.Json.Serialization;
using Xunit;

namespace Gossip.Tests.Messaging.Sending;

/// <summary>The cost of one message to a tag, compared with one message to each of its members. It is counted, not timed.</summary>
[Virtual]
public class FanOutTests
{
    private const int Nodes = 20;
    private const int Tagged = 7;
    private const int Number = 210;
    private const double MostBeyond = 1.1;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Delivery.Reliable)]
    [InlineData(Delivery.BestEffort)]
    public async Task Message_to_a_tag_is_encoded_once_and_needs_no_extra_packets(Delivery delivery)
    {
        var cluster = new MessagingCluster { HoldsTime = true };
        for (var i = 0; i < Nodes; i++)
        {
            var node = cluster.Add(i is > 0 and <= Tagged ? ["worker"] : []);
            node.Types.Register<Watched>(Number);
            node.Messages.Handle<Watched>((_, _, _) => default);
        }

        var one = await SendAsync(cluster, Target.Node(cluster.Nodes[1].Id), delivery);
        var all = await SendAsync(cluster, Target.Tag("worker"), delivery);

        Assert.Equal(1, one.Targets);
        Assert.Equal(Tagged, all.Targets);
        Assert.Equal(one.Packets * Tagged, all.Packets);
        Assert.InRange(all.Bytes, 1, one.Bytes * Tagged * MostBeyond);
        Assert.Equal(one.Encodings, all.Encodings);
        Assert.True(one.Encodings > 0);
    }

    private static async Task<(int Targets, int Packets, long Bytes, int Encodings)> SendAsync(MessagingCluster cluster, Target target, Delivery delivery)
    {
        var (packets, bytes) = (0, 0L);
        cluster.Network.Cut = (_, _, packet) =>
        {
            packets++;
            bytes += packet.Length;
            return false;
        };
        var message = new Watched();
        var result = await cluster.Run(cluster.Nodes[0].Messages.SendAsync(target, message, new SendOptions { Delivery = delivery }, Token).AsTask());
        Assert.True(result.Succeeded);
        return (result.Targets.Length, packets, bytes, message.Reads);
    }

    /// <summary>Counts how often it is looked at.</summary>
    public sealed class Watched
    {
        private string _text = new('x', 500);

        [JsonIgnore]
        internal int Reads { get; private set; }

        public string Text
        {
            get
            {
                Reads++;
                return _text;
            }

            set => _text = value;
        }
    }
}
