using Gossip.Runtime;
using Gossip.Tests.Swim;
using Gossip.Transport;
using Xunit;

namespace Gossip.Tests.Node.Joining;

public sealed class JoinTokenTests
{
    private const int Nodes = 20;

    [Fact]
    public async Task Join_tokens_differ_between_nodes()
    {
        HashSet<long> tokens = [];
        for (var i = 0; i < Nodes; i++)
        {
            Assert.True(tokens.Add(await FirstTokenAsync()));
        }
    }

    /// <summary>A shorter token arrives sooner on a simulated link. If one in 64 were shorter, this test would miss that once in seven million runs.</summary>
    [Fact]
    public async Task Join_tokens_have_one_length_on_the_wire()
    {
        const long FirstOfNineBytes = 1L << 56;
        for (var i = 0; i < 1000; i++)
        {
            var joins = new PendingJoins();
            var settled = await joins.RequestAsync(TestNodes.Endpoint('b'), StopAsync, TestContext.Current.CancellationToken);

            Assert.InRange(settled.Token, FirstOfNineBytes, long.MaxValue);

            Task StopAsync(long token)
            {
                joins.Stop();
                return Task.CompletedTask;
            }
        }
    }

    private static async Task<long> FirstTokenAsync()
    {
        long token = 0;
        var (transport, joins) = (new KeptTransport(), new PendingJoins());
        await using var pump = new Pump(transport, TestNodes.Options('a'), TimeProvider.System)
        {
            EventRaised = item =>
            {
                token = item.Token;
                joins.OnSettled(item);
            },
        };
        var joiner = new Joiner(pump, joins, new SeedResolver(), () => TestNodes.Endpoint('a'), TimeProvider.System);
        transport.Sent = to => pump.OnFrameUndeliverable(to, [], new IOException()); // no node is there, so the join ends at once
        pump.Start();
        await joiner.JoinAsync(["127.0.0.1:9"], TestContext.Current.CancellationToken);
        return token;
    }
}
