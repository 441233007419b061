using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Primitives;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Paxos.Running;

public sealed class PendingCallTests
{
    private const int Rounds = 1000;
    private static readonly ClientResult Done = new(new Ticket(1), ClientStatus.Done);

    private static readonly CompletionBatcher Callers = new(TimeProvider.System, static () => { });

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>The last batch completes a call, and the pump ends before the thread pool continues the caller.</summary>
    [Fact]
    public async Task Call_settled_before_the_pump_ended_returns_its_result()
    {
        for (var round = 0; round < Rounds; round++)
        {
            var call = new PendingCall(isChange: true, Callers);
            call.Begin();
            call.Complete(Done, "", null);
            Assert.Equal(ClientStatus.Done, (await call.WaitAsync(Task.CompletedTask, Token).InTime()).Status);
        }
    }

    [Theory]
    [InlineData(true, true, nameof(ClientStatus.Abandoned))] // its outcome is unknown
    [InlineData(true, false, nameof(ClientStatus.Stopped))]
    [InlineData(false, true, nameof(ClientStatus.Stopped))]
    public async Task Unsettled_call_reports_whether_it_may_have_happened(bool isChange, bool hasBegun, string expected)
    {
        var call = new PendingCall(isChange, Callers);
        if (hasBegun)
        {
            call.Begin();
        }

        Assert.Equal(expected, $"{(await call.WaitAsync(Task.CompletedTask, Token).InTime()).Status}");
    }
}
