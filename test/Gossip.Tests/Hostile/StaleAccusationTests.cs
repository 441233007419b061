using Gossip.Primitives;
using Gossip.Swim;
using Gossip.Tests.Swim;
using Gossip.Tests.Wire;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Hostile;

/// <summary>An accusation is sent only for the member and the incarnation that it was made about.</summary>
public sealed class StaleAccusationTests
{
    private const char Accuser = 'q';

    [Fact]
    public void New_member_in_a_reused_slot_inherits_no_accusation()
    {
        var context = Accused(out var first);
        context.Rumours.Forget(first);
        context.Table.Remove(first);
        var next = context.AddAlive('n');
        Assert.Equal(first.Slot, next.Slot);

        Suspect(context, next, 'r');
        context.Rumours.SpreadAccusation(next, TestNodes.Id('r'));

        Assert.Equal([TestNodes.Id('r')], ToldAccusers(context));
    }

    [Fact]
    public void Accusation_before_a_refutation_is_not_sent_again()
    {
        var context = Accused(out var member);
        member.Incarnation++;
        Suspect(context, member, 'r');
        context.Rumours.SpreadAccusation(member, TestNodes.Id('r'));

        Assert.Equal([TestNodes.Id('r')], ToldAccusers(context));
    }

    private static EngineContext Accused(out Member member)
    {
        var context = TestNodes.Context(TestNodes.Options('a'));
        context.AddAlive('c');
        member = context.AddAlive('m');
        Suspect(context, member, Accuser);
        context.Rumours.SpreadAccusation(member, TestNodes.Id(Accuser));
        return context;
    }

    private static void Suspect(EngineContext context, Member member, char accuser)
    {
        member.Suspicion = new Suspicion(TestNodes.Id(accuser), Instant.Zero, TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(2), confirmationsNeeded: 2);
        context.Table.SetState(member, MemberState.Suspect, Instant.Zero);
    }

    private static List<NodeId> ToldAccusers(EngineContext context)
    {
        context.Table.TryFind(TestNodes.Id('c'), out var receiver);
        var writer = context.Packets.BeginDatagram();
        context.Rumours.Piggyback(ref writer, receiver!.Slot);
        List<NodeId> accusers = [];
        foreach (var (kind, body, _) in TestPacket.Messages(writer.Written))
        {
            Assert.Equal(MessageKind.Member, kind);
            Assert.True(MemberStatement.TryRead(body, out var statement));
            accusers.Add(statement.Accuser);
        }

        return accusers;
    }
}
