using System.Net;
using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Swim;
using Gossip.Tests.Messaging;
using Gossip.Tests.Swim;
using Gossip.Tests.Transport;
using Gossip.Transport;
using Xunit;

namespace Gossip.Tests.Node.Joining;

/// <summary>Joins through names with several addresses, over a transport that reaches no real node.</summary>
[Real]
public sealed class JoinerTests : IAsyncDisposable
{
    private static readonly NodeEndpoint Self = TestNodes.Endpoint('a');
    private static readonly NodeEndpoint Silent = TestNodes.Endpoint('b');
    private static readonly NodeEndpoint Closed = TestNodes.Endpoint('c');
    private static readonly NodeEndpoint Open = TestNodes.Endpoint('d');

    private readonly TestClock _clock = new();
    private readonly KeptTransport _transport = new();
    private readonly Pump _pump;
    private readonly Joiner _joiner;
    private IPAddress[] _addresses = [];
    private int _lookups;
    private int _settledSilent;

    public JoinerTests()
    {
        var joins = new PendingJoins();
        _pump = new Pump(_transport, TestNodes.Options('a'), TimeProvider.System)
        {
            EventRaised = item =>
            {
                if (item.Kind == EngineEventKind.JoinSettled)
                {
                    _settledSilent += item.Endpoint == Silent ? 1 : 0;
                    joins.OnSettled(item.Endpoint == Open
                        ? new EngineEvent(EngineEventKind.JoinSettled)
                        {
                            Token = item.Token,
                            Endpoint = Open,
                            Status = JoinStatus.Accepted,
                            Subject = TestNodes.Instance('d'),
                        }
                        : item);
                }
            },
        };
        _joiner = new Joiner(_pump, joins, new SeedResolver(LookUpAsync), () => Self, _clock);
        _transport.Sent = to =>
        {
            if (to != Silent)
            {
                _pump.OnFrameUndeliverable(to, [], new IOException());
            }
        };
        _pump.Start();
    }

    [Fact]
    public async Task Silent_address_delays_the_next_attempt_only_briefly()
    {
        _addresses = [Silent.ToIPAddress(), Open.ToIPAddress()];
        var joining = JoinAsync();
        await Awaiting.UntilAsync(() => _transport.FramesTo.Length > 0);
        Assert.All(_transport.FramesTo, to => Assert.Equal(Silent, to));
        _clock.Advance(StaggeredAttempts.Delay);
        Assert.Equal(TestNodes.Instance('d'), (await joining.InTime()).By);
        Assert.Equal(0, _settledSilent);
    }

    [Fact]
    public async Task Failed_join_names_each_endpoint_and_every_join_resolves_again()
    {
        _addresses = [Closed.ToIPAddress(), TestNodes.Endpoint('e').ToIPAddress(), Self.ToIPAddress()];
        for (var round = 1; round <= 2; round++)
        {
            var result = await JoinAsync().InTime();
            Assert.Equal(JoinFailure.Unreachable, result.Failure);
            Assert.Contains("resolves to 2 endpoints", result.Error!.Message, StringComparison.Ordinal);
            Assert.Contains(Closed.ToString(), result.Error.Message, StringComparison.Ordinal);
            Assert.Contains(TestNodes.Endpoint('e').ToString(), result.Error.Message, StringComparison.Ordinal);
            Assert.Equal(round, _lookups);
        }
    }

    [Fact]
    public async Task Name_that_resolves_only_to_this_node_is_reported_as_Self()
    {
        _addresses = [Self.ToIPAddress()];
        Assert.Equal(JoinFailure.Self, (await JoinAsync().InTime()).Failure);
        Assert.Empty(_transport.FramesTo);
    }

    public ValueTask DisposeAsync() => _pump.DisposeAsync();

    private Task<IPAddress[]> LookUpAsync(string host, CancellationToken cancellationToken)
    {
        _lookups++;
        return Task.FromResult(_addresses);
    }

    private async Task<JoinResult> JoinAsync() => Assert.Single(await _joiner.JoinAsync([$"name:{TestNodes.Port}"], TestContext.Current.CancellationToken));
}
