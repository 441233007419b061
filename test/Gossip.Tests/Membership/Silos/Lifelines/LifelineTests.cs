using Gossip.Silos;
using Gossip.Transport;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>Tests which ends of a connection prove the end of a silo. Times are seconds since the dial.</summary>
public sealed class LifelineTests
{
    private const int OwnPort = 40_000;

    private readonly LivenessConnection _line = new(TimeSpan.Zero);

    [Theory]
    [InlineData("Closed", 0, OwnPort, false, true)]
    [InlineData("Closed", 79, OwnPort, true, true)]
    [InlineData("Closed", 80, OwnPort, false, false)] // this node was paused, and the other may have closed an idle connection
    [InlineData("Closed", 9, OwnPort + 1, false, false)] // a proxy
    [InlineData("Reset", 9, OwnPort, false, false)] // a firewall
    [InlineData("Reset", 9, OwnPort, true, true)]
    [InlineData("Reset", 0.5, OwnPort, true, false)]
    [InlineData("Reset", 9, OwnPort + 1, true, false)]
    [InlineData("None", 9, OwnPort, true, false)]
    public void Only_the_system_of_the_silo_gives_proof(string ending, double at, int seenPort, bool isWindows, bool isProof)
    {
        Answer(0, seenPort, isWindows);

        Assert.Equal(isProof, _line.OnEnded(TimeSpan.FromSeconds(at), Enum.Parse<RemoteCloseKind>(ending)));
    }

    [Theory]
    [InlineData(OwnPort, true, false, true)]
    [InlineData(OwnPort, false, false, false)] // a proxy that keeps ports, or an older silo
    [InlineData(OwnPort + 1, true, false, false)]
    [InlineData(OwnPort, true, true, false)] // a firewall can cause a reset
    public void Line_is_direct_if_the_silo_sees_its_port_and_its_mark(int seenPort, bool seesMark, bool resets, bool isDirect)
    {
        _line.OnAnswer(TimeSpan.Zero, new LivenessMessage(default, SeenPort: seenPort, ResetsAtExit: resets, SeesMark: seesMark), OwnPort);

        Assert.Equal(isDirect, _line.IsDirect);
    }

    [Fact]
    public void End_before_the_first_answer_is_no_proof() => Assert.False(_line.OnEnded(TimeSpan.Zero, RemoteCloseKind.Closed));

    [Theory]
    [InlineData("Reset")]
    [InlineData("Closed")]
    public void End_after_a_question_is_no_proof(string ending)
    {
        Answer(0, OwnPort, isWindows: true);
        Tick(30);

        Assert.False(_line.OnEnded(TimeSpan.FromSeconds(32), Enum.Parse<RemoteCloseKind>(ending)));
    }

    [Fact]
    public void Line_is_asked_until_an_answer_is_missing()
    {
        Answer(0);
        Assert.Equal([LivenessStep.Wait, LivenessStep.Ask, LivenessStep.Wait], [Tick(29), Tick(30), Tick(31)]);

        Answer(31);
        Assert.Equal([LivenessStep.Ask, LivenessStep.Wait, LivenessStep.Drop], [Tick(60), Tick(64), Tick(65)]);
    }

    [Fact]
    public void Line_to_a_silent_silo_stays_quiet_until_it_expires()
    {
        Answer(0);

        Assert.Equal([LivenessStep.Wait, LivenessStep.Drop], [Tick(79, isWanted: false), Tick(80, isWanted: false)]);
    }

    [Fact]
    public void Line_that_ends_at_once_is_replaced_after_a_pause()
    {
        Answer(0);
        _line.OnEnded(TimeSpan.Zero, RemoteCloseKind.Reset);

        Assert.Equal([LivenessStep.Wait, LivenessStep.Drop], [Tick(4), Tick(5)]);
    }

    private LivenessStep Tick(double at, bool isWanted = true) => _line.OnTick(TimeSpan.FromSeconds(at), isWanted);

    private void Answer(double at, int seenPort = OwnPort, bool isWindows = false) =>
        _line.OnAnswer(TimeSpan.FromSeconds(at), new LivenessMessage(default, SeenPort: seenPort, ResetsAtExit: isWindows), OwnPort);
}
