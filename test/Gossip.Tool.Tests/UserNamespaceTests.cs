using System.Net;
using System.Net.Sockets;
using Gossip.Tests;
using Gossip.Tests.Transport;
using Samples;
using Xunit;

namespace Gossip.Tool.Tests;

/// <summary>A user namespace without a map shows each user as nobody, also that of the node.</summary>
[Long]
public sealed class UserNamespaceTests
{
    [Fact]
    public async Task Node_that_is_nobody_refuses_an_unmapped_user_and_names_the_cure()
    {
        using var stranger = OtherUser.Open(SocketType.Stream);
        await using var attempt = TestProcess.Start("unshare", "--user", "true");
        Skipping.Unless(await attempt.WaitForExitAsync() == 0, "This system allows no user namespace.");
        var address = new IPEndPoint(IPAddress.Loopback, FreePorts.FindConsecutive(1));
        var tool = typeof(GossipCommand).Assembly.Location;
        string[] agent = [tool, "agent", "--verbose", "--cluster", $"{Guid.NewGuid()}", "--option", $"BindAddress={address}"];
        await using var node = TestProcess.Start("unshare", ["--user", "dotnet", .. agent]);
        await node.WhenAsync($"{address}");

        await stranger.ConnectAsync(address, TestContext.Current.CancellationToken);

        Assert.Equal(0, await stranger.ReceiveAsync(new byte[1]).InTime());
        await node.WhenAsync("in a user namespace");
    }
}
