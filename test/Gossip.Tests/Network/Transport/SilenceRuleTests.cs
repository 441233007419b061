using Gossip.Transport;
using Xunit;

namespace Gossip.Tests.Transport;

public sealed class SilenceRuleTests
{
    private readonly SilenceRule _rule = new();

    [Fact]
    public void Paused_peer_gets_one_trial_and_keeps_its_connection()
    {
        Assert.Equal([SilenceStep.Ask, SilenceStep.DialTrial], Pass(1, SilenceProbeState.None));
        Assert.Empty(Pass(600, SilenceProbeState.Unanswered));
    }

    [Fact]
    public void Unreachable_peer_gets_a_trial_every_two_seconds() =>
        Assert.Equal([SilenceStep.Ask, .. Enumerable.Repeat(SilenceStep.DialTrial, 30)], Pass(60, SilenceProbeState.None));

    [Fact]
    public void Replaced_connection_outlasts_the_next_retransmission()
    {
        Pass(60, SilenceProbeState.None);

        Assert.Equal([SilenceStep.Replace], Pass(1, SilenceProbeState.Answered));
        Assert.Empty(Pass(89, SilenceProbeState.Answered));
        Assert.Contains(SilenceStep.Close, Pass(2, SilenceProbeState.Answered));
    }

    private List<SilenceStep> Pass(int seconds, SilenceProbeState trial)
    {
        var ticks = (int)(TimeSpan.FromSeconds(seconds) / SilenceRule.Tick);
        return [.. Enumerable.Range(0, ticks).Select(_ => _rule.OnTick(trial)).Where(static step => step != SilenceStep.Wait)];
    }
}
