using Gossip.Tests.Messaging;
using Gossip.Tests.Transport;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

[Real]
public sealed class StartupWaitTests
{
    [Fact]
    public async Task Wait_warns_after_ten_seconds_and_then_each_minute_until_it_ends()
    {
        var clock = new TestClock();
        using var log = new Warnings();
        using (new StartupWait(log, "the store", static () => "Start it.", clock))
        {
            Assert.True(clock.HasTimerIn(TimeSpan.FromSeconds(10)));
            clock.Advance(TimeSpan.FromSeconds(10));
            await Awaiting.UntilAsync(() => log.Lines.Count == 1);
            Assert.True(clock.HasTimerIn(TimeSpan.FromMinutes(1)));
            clock.Advance(TimeSpan.FromMinutes(1));
            await Awaiting.UntilAsync(() => log.Lines.Count == 2);
        }

        Assert.False(clock.HasTimerIn(TimeSpan.FromMinutes(1)));
        Assert.Equal("This silo has been waiting 70 s for the store. Start it.", log.Lines.Last());
    }
}
