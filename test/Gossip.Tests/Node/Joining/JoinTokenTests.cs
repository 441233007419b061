using Gossip.Runtime;
using Gossip.Tests.Engine;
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
