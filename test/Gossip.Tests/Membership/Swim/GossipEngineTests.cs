using Gossip.Swim;
using Xunit;

namespace Gossip.Tests.Swim;

public sealed class GossipEngineTests
{
    private const int Burst = 100;

    [Fact]
    public void Burst_of_send_failures_counts_once_per_probe_interval()
    {
        var a = EngineHarness.Started('a');
        Fail();
        Assert.Equal(1, a.Engine.AwarenessScore);

        a.Advance(ProtocolTiming.Lan.ProbeInterval);
        Fail();
        Assert.Equal(2, a.Engine.AwarenessScore);

        void Fail()
        {
            for (var i = 0; i < Burst; i++)
            {
                a.Do((engine, now) => engine.OnSendFailed(now));
            }
        }
    }
}
