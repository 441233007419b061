using System.Diagnostics.Metrics;
using Xunit;

namespace Gossip.Tests.Node;

public sealed class GossipMetricsTests
{
    [Fact]
    public async Task Meter_of_a_node_that_never_started_ends_with_the_node()
    {
        var isOwnFlow = new AsyncLocal<bool>(); // other tests create nodes meanwhile
        var open = 0;
        using var listener = new MeterListener { MeasurementsCompleted = (_, _) => open-- };
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (isOwnFlow.Value && instrument.Meter.Name == "Gossip")
            {
                listener.EnableMeasurementEvents(instrument);
                open++;
            }
        };
        listener.Start();
        isOwnFlow.Value = true;
        var node = GossipNode.Create(new GossipOptions());
        Assert.NotEqual(0, open);

        await node.DisposeAsync();

        Assert.Equal(0, open);
    }
}
