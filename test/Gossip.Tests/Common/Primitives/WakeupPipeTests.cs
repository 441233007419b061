using System.Net.Sockets;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Primitives;

[Real]
public sealed class WakeupPipeTests
{
    /// <summary>Both calls run on threads without a handler, where an exception would end the process.</summary>
    [Fact]
    public void Errors_of_the_socket_are_not_thrown()
    {
        using var wakeup = new WakeupPipe(isSocket: true);
        Assert.True(wakeup.TryRing());
        wakeup.Answer();
        wakeup.Socket.Blocking = false;

        wakeup.Answer();
        wakeup.Socket.Shutdown(SocketShutdown.Send);

        Assert.False(wakeup.TryRing());
    }
}
