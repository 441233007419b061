using Gossip.Tests.Messaging;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Tests how long an unresponsive silo may take to answer, in virtual time.</summary>
public sealed class DeathDelayTests
{
    private readonly TestClock _clock = new();

    private double Now => _clock.GetElapsedTime(0).TotalSeconds;

    [Fact]
    public async Task Silent_silo_is_reported_after_the_default_time() => Assert.Equal(6, await WaitAsync());

    [Theory]
    [InlineData(3)]
    [InlineData(6.5)] // during the last check
    public async Task Silo_that_answers_in_time_is_not_reported(double second) => Assert.Null(await WaitAsync(answersAt: second));

    [Theory]
    [InlineData(0, 1)]
    [InlineData(6, 7)]
    public async Task Time_without_a_majority_does_not_count(double first, double second) => Assert.Equal(8, await WaitAsync(failsAt: [first, second]));

    [Fact]
    public async Task Silo_that_was_cut_off_reports_no_other_one() => Assert.Null(await WaitAsync(failsAt: [0, 1, 2]));

    [Fact]
    public async Task Pause_of_the_reporting_silo_does_not_count() => Assert.Equal(66, await WaitAsync(pause: 60));

    [Theory]
    [InlineData(null, true)]
    [InlineData(4, true)]
    [InlineData(5, false)]
    public void Silence_is_reported_by_default_if_a_cut_off_silo_stops_in_time(int? stopsAfter, bool reports) =>
        Assert.Equal(reports, new GossipClusteringOptions { StopWithoutMajorityAfter = stopsAfter * TimeSpan.FromSeconds(1) }.ReportDeaths);

    [Fact]
    public void Silo_on_web_links_reports_silence_only_on_request()
    {
        Assert.False(new GossipClusteringOptions { WebOnly = true }.ReportDeaths);
        Assert.True(new GossipClusteringOptions { WebOnly = true, ReportDeaths = true }.ReportDeaths);
    }

    /// <summary>Returns the second at which the check before the report began, or null without a report.</summary>
    private async Task<double?> WaitAsync(double answersAt = double.MaxValue, double[]? failsAt = null, double pause = 0)
    {
        var checkedAt = 0.0;
        var delay = new DeathDelay(() => Now < answersAt, CheckAsync, _clock);
        return await delay.WaitAsync(new GossipClusteringOptions().ReportDeathsAfter, TestContext.Current.CancellationToken) ? checkedAt : null;

        Task<bool> CheckAsync(TimeSpan timeout, CancellationToken token)
        {
            checkedAt = Now;
            _clock.Advance(timeout + TimeSpan.FromSeconds(pause));
            pause = 0;
            return Task.FromResult(failsAt?.Contains(checkedAt) != true);
        }
    }
}
