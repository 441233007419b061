using System.Net.Sockets;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Primitives;

[Real]
public sealed class DoorbellTests
{
    /// <summary>Both calls run on threads without a handler, where an exception would end the process.</summary>
    [Fact]
    public void Errors_of_the_socket_are_not_thrown()
    {
        using var bell = new Doorbell(isSocket: true);
        Assert.True(bell.TryRing());
        bell.Answer();
        bell.Socket.Blocking = false;

        bell.Answer();
        bell.Socket.Shutdown(SocketShutdown.Send);

        Assert.False(bell.TryRing());
    }
}
