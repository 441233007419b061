using System.Net;
using Gossip.Node;
using Gossip.Primitives;
using Gossip.Transport;
using Samples;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>Tests the proof that no node listens at a port of this machine.</summary>
[Real]
public sealed class MachineLoopbackTests
{
    [Fact]
    public void Port_is_free_only_without_a_listener()
    {
        var (loopback, address) = (new MachineLoopback(), NodeEndpoint.From(IPAddress.Loopback, (ushort)FreePorts.Find(1)[0]));
        using (PortBinder.Bind(new TransportOptions { BindEndpoint = address, StreamOnly = true }).Listener)
        {
            Assert.False(loopback.IsFree(address));
        }

        // A process that another test is starting holds a copy of the socket for a moment.
        Assert.True(SpinWait.SpinUntil(() => loopback.IsFree(address), TimeSpan.FromMinutes(1)));
    }

    [Fact]
    public void Nodes_of_one_machine_have_one_identity()
    {
        Assert.NotEqual(Guid.Empty, new MachineLoopback().Id);
        Assert.Equal(new MachineLoopback().Id, new MachineLoopback().Id);
    }
}
