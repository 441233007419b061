using Gossip.Swim;
using Xunit;

namespace Gossip.Tests.Swim.Membership;

/// <summary>The introduction of a new member to all others: b joins through a, which knows c.</summary>
public class IntroductionTests
{
    private const long Connection = 3;

    [Fact]
    public void Introduction_ends_once_the_newcomer_and_all_members_know_each_other()
    {
        var (a, b, c) = (EngineHarness.Started('a', 'c'), Joining('b'), EngineHarness.Started('c'));
        b.Do((engine, now) => engine.ChangeMetadata(now, [new MetadataEdit(MetadataKind.Tag, "web", true)]));

        Exchange(b, a, c, isCReached: () => true);

        Assert.Single(b.Events, item => item.Kind == EngineEventKind.Introduced);
        Assert.Equal(MemberState.Alive, b.Member('c').State);
        Assert.Equal(MemberState.Alive, c.Member('b').State);
        Assert.Equal(b.Engine.Table.Local.Metadata.Version, c.Member('b').Metadata.Version);
    }

    [Fact]
    public void Introduction_ends_without_a_member_that_does_not_answer()
    {
        var (a, b, c) = (EngineHarness.Started('a', 'c'), Joining('b'), EngineHarness.Started('c'));

        Exchange(b, a, c, isCReached: () => false);
        Assert.DoesNotContain(b.Events, item => item.Kind == EngineEventKind.Introduced);

        b.Advance(b.Options.Timing.ProbeTimeout * 3);
        Assert.Contains(b.Events, item => item.Kind == EngineEventKind.Introduced);
    }

    [Fact]
    public void Introduction_ends_when_the_host_is_lost()
    {
        var (a, b) = (EngineHarness.Started('a'), Joining('b'));
        b.Do((engine, now) => engine.Join(now, TestNodes.Endpoint('a'), 7));
        a.Receive(new PacketSource(default, Connection), b.Take().Single().Bytes);
        b.Receive(new PacketSource(TestNodes.Endpoint('a'), Connection), a.Take().Single(packet => packet.Path == TransmitPath.Connection).Bytes);
        Assert.DoesNotContain(b.Events, item => item.Kind == EngineEventKind.Introduced);

        b.Do((engine, now) => engine.OnUndeliverable(now, TestNodes.Endpoint('a'), refused: false));
        Assert.Contains(b.Events, item => item.Kind == EngineEventKind.Introduced);
    }

    /// <summary>Carries packets between b and the others until nothing is on its way, without letting time pass.</summary>
    private static void Exchange(EngineHarness b, EngineHarness a, EngineHarness c, Func<bool> isCReached)
    {
        b.Do((engine, now) => engine.Join(now, TestNodes.Endpoint('a'), 7));
        for (var sent = b.Take(); sent.Count > 0; sent = b.Take())
        {
            foreach (var packet in sent)
            {
                var isForA = packet.To == TestNodes.Endpoint('a');
                var (other, name) = isForA ? (a, 'a') : (c, 'c');
                if (!isForA && !isCReached())
                {
                    continue;
                }

                var isStream = packet.Path != TransmitPath.Datagram;
                other.Receive(new PacketSource(isStream ? default : TestNodes.Endpoint('b'), isStream ? Connection : 0), packet.Bytes);
                foreach (var answer in other.Take().Where(answer => answer.Path == TransmitPath.Connection || answer.To == TestNodes.Endpoint('b')))
                {
                    b.Receive(new PacketSource(TestNodes.Endpoint(name), answer.Path == TransmitPath.Datagram ? 0 : Connection), answer.Bytes);
                }
            }
        }
    }

    private static EngineHarness Joining(char name)
    {
        var harness = new EngineHarness(name);
        harness.Do((engine, now) => engine.Start(now, joining: true));
        return harness;
    }
}
