using System.Net;
using Gossip.Operations;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>Explanations that a client gets from a member.</summary>
[Virtual]
public sealed class RemoteExplanationsTests
{
    private static readonly ClusterMember Subject = new()
    {
        Instance = new NodeInstance(new NodeId(7), 1),
        Address = new IPEndPoint(IPAddress.Loopback, 1),
        State = MemberState.Dead,
        Incarnation = 0,
        IsLocal = false,
    };

    private static readonly Explanation Told = new(
        Subject,
        new DateTimeOffset(2026, 1, 2, 3, 4, 5, TimeSpan.Zero),
        [new Evidence(new DateTimeOffset(2026, 1, 2, 3, 4, 4, TimeSpan.Zero), EvidenceKind.StreamProbeRefused, new NodeId(8))],
        [new NodeId(8), new NodeId(9)],
        new NodeId(9));

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Client_gets_the_observations_of_the_member_that_probed()
    {
        await using var cluster = await LocalCluster.StartAsync(2);
        var (first, last) = (cluster.Nodes.First(), cluster.Nodes.Last());
        await using var client = await GossipNode.StartAsync(cluster.Options(options =>
        {
            options.Client = true;
            options.Seeds.Add(LocalCluster.Address(first));
        }), cancellationToken: Token);
        await cluster.KillAsync(last);
        await Awaiting.UntilAsync(() => client.View.Find(last.Id) is { State: MemberState.Dead });

        var explanation = await client.ExplainAsync(last.Id, Token);
        Assert.Equal(first.Id, explanation!.DeclaredDeadBy);
        Assert.Contains(explanation.Evidence, item => item.Witness == first.Id);
    }

    [Fact]
    public void Answer_returns_whole()
    {
        var read = ExplainRequests.Read(ExplainRequests.Encode(Told), Told with { Evidence = [], Accusers = [], DeclaredDeadBy = null })!;

        Assert.Equal((Told.Since, Told.DeclaredDeadBy), (read.Since, read.DeclaredDeadBy));
        Assert.Equal(Told.Accusers, read.Accusers);
        Assert.Equal(Told.Evidence, read.Evidence);
    }

    [Fact]
    public void Damaged_answer_is_refused_or_read_without_an_exception()
    {
        var encoded = ExplainRequests.Encode(Told);
        for (var i = 0; i < encoded.Length; i++)
        {
            for (var bit = 0; bit < 8; bit++)
            {
                var damaged = encoded.ToArray();
                damaged[i] ^= (byte)(1 << bit);
                _ = ExplainRequests.Read(damaged, Told);
            }

            _ = ExplainRequests.Read(encoded.AsSpan(0, i), Told);
        }

        Assert.Null(ExplainRequests.Read([.. Enumerable.Repeat(encoded, 100).SelectMany(static bytes => bytes)], Told)); // more than a member keeps
    }
}
