using Gossip.Runtime;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Swim.Membership;

/// <summary>What node a concludes when the liveness connection to member b is closed.</summary>
public sealed class EndProofTests
{
    private readonly EngineHarness _a = EngineHarness.Started('a', 'b', 'c');

    private bool IsProven => ViewBuilder.Snapshot(_a.Member('b')).IsEndProven;

    [Fact]
    public void Closed_lifeline_is_proof_once_the_member_is_suspected()
    {
        AnswerDatagram();
        CloseLifeline();
        Assert.False(IsProven);

        Suspect();
        Assert.True(IsProven);
    }

    [Fact]
    public void Refusal_is_no_proof()
    {
        AnswerDatagram();
        _a.Do(static (engine, now) => engine.OnUndeliverable(now, TestNodes.Endpoint('b'), refused: true));
        Suspect();

        Assert.Equal(MemberVerdict.Refusing, ViewBuilder.Snapshot(_a.Member('b')).Verdict);
        Assert.False(IsProven);
    }

    [Fact]
    public void Nothing_is_proven_where_datagrams_never_worked()
    {
        CloseLifeline();
        Suspect();

        Assert.False(IsProven);
    }

    [Theory]
    [InlineData(10, true)]
    [InlineData(400, false)]
    public void Packet_of_the_member_ends_the_proof_unless_it_was_on_its_way(int milliseconds, bool isProven)
    {
        AnswerDatagram();
        CloseLifeline();
        _a.Advance(TimeSpan.FromMilliseconds(milliseconds));
        AnswerDatagram();
        Suspect();

        Assert.Equal(isProven, IsProven);
    }

    [Fact]
    public void Answer_on_a_new_lifeline_ends_the_proof()
    {
        AnswerDatagram();
        CloseLifeline();
        _a.Do(static (engine, now) => engine.OnLivenessConnectionAnswered(now, TestNodes.Instance('b')));
        Suspect();

        Assert.False(IsProven);
    }

    [Fact]
    public void Lifeline_of_an_earlier_process_proves_nothing()
    {
        AnswerDatagram();
        _a.Hear('c', TestNodes.Says('b', MemberState.Suspect, generation: 2));
        CloseLifeline();

        Assert.False(IsProven);
    }

    private void AnswerDatagram() => _a.Answer('b', MessageKind.Ack, sequence: 1);

    private void CloseLifeline() => _a.Do(static (engine, now) => engine.OnLivenessConnectionClosed(now, TestNodes.Instance('b'), isDirect: true));

    private void Suspect() => _a.Hear('c', TestNodes.Says('b', MemberState.Suspect));
}
