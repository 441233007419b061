using Xunit;

namespace Gossip.Tests.Node.Joining;

/// <summary>Tests the check of the application version, which both sides of a join make.</summary>
[Virtual]
public sealed class ApplicationVersionTests
{
    private const int Attempts = 3;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Version_check_that_throws_refuses_the_newcomer()
    {
        await using var cluster = new LocalCluster();
        var acceptor = await cluster.AddAloneAsync(options => options.AcceptApplicationVersion = _ => throw new NotSupportedException());
        var newcomer = await cluster.AddAloneAsync();
        for (var i = 0; i < Attempts; i++)
        {
            Assert.Equal(JoinFailure.VersionMismatch, Assert.Single(await newcomer.JoinAsync([acceptor.Address()], Cancellation)).Failure);
        }

        Assert.Equal(GossipNodeState.Running, acceptor.State);
        await acceptor.AddTagAsync("well", Cancellation);
        Assert.Null(acceptor.View.Find(newcomer.Id));
    }

    [Fact]
    public async Task Newcomer_refuses_to_join_a_host_of_an_unwanted_version()
    {
        const string unloved = "1.0";
        await using var cluster = new LocalCluster();
        var acceptor = await cluster.AddAloneAsync(options => options.ApplicationVersion = unloved);
        var newcomer = await cluster.AddAloneAsync(options => options.AcceptApplicationVersion = version => version != unloved);

        Assert.Equal(JoinFailure.VersionMismatch, Assert.Single(await newcomer.JoinAsync([acceptor.Address()], Cancellation)).Failure);
    }
}
