using System.Diagnostics;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Primitives;

/// <summary>The platform's clock that counts sleep.</summary>
[Real]
public sealed class BootClockTests
{
    [Fact]
    public async Task Clock_runs_at_the_rate_of_the_monotonic_clock()
    {
        var step = TimeSpan.FromMilliseconds(32); // the coarsest clock is that of Windows
        var outer = Stopwatch.StartNew();
        var start = BootClock.Ticks;
        var inner = Stopwatch.StartNew();
        await Task.Delay(200, TestContext.Current.CancellationToken);
        inner.Stop();

        Assert.InRange(TimeSpan.FromTicks(BootClock.Ticks - start), inner.Elapsed - step, outer.Elapsed + step);
    }
}
