using Gossip.Simulation;
using Gossip.Swim;
using Xunit;

namespace Gossip.Tests.Swim.Membership;

/// <summary>The rules one by one, seen from node a.</summary>
public class MembershipRulesTests
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(1);

    [Fact]
    public void Suspected_node_raises_its_incarnation_and_refutes()
    {
        var a = EngineHarness.Started('a', 'b', 'c');
        a.Hear('b', TestNodes.Says('a', MemberState.Suspect, incarnation: 5, accuser: 'c'));
        a.Advance(Moment);

        Assert.Equal(6UL, a.Engine.Table.Local.Incarnation);
        Assert.Equal(1, a.Engine.AwarenessScore);
        Assert.Contains(a.Take(), packet => PacketText.Describe(packet).Contains("member a@1 alive 6", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(MemberState.Alive, 0, 0)]
    [InlineData(MemberState.Alive, 7, 8)]
    [InlineData(MemberState.Suspect, 0, 1)]
    [InlineData(MemberState.Dead, 3, 4)]
    [InlineData(MemberState.Left, 0, 1)]
    public void Node_outranks_every_other_statement_about_itself(MemberState state, ulong incarnation, ulong expected)
    {
        var a = EngineHarness.Started('a', 'b');
        a.Hear('b', TestNodes.Says('a', state, incarnation));

        Assert.Equal(expected, a.Engine.Table.Local.Incarnation);
        Assert.Equal(MemberState.Alive, a.Engine.Table.Local.State);
    }

    [Fact]
    public void Statement_about_an_earlier_generation_does_not_affect_a_node()
    {
        var a = new EngineHarness(TestNodes.Options('a') with { Self = TestNodes.Instance('a', generation: 2) });
        a.Do((engine, now) => engine.Start(now, joining: false));
        a.Hear('b', TestNodes.Says('a', MemberState.Dead, incarnation: 9, generation: 1));

        Assert.Equal(0UL, a.Engine.Table.Local.Incarnation);
    }

    [Fact]
    public void Later_generation_at_the_own_address_outdates_the_node()
    {
        var a = EngineHarness.Started('a', 'b');
        a.Hear('b', TestNodes.Says('a', MemberState.Alive, generation: 5));

        Assert.Equal((EngineEventKind.GenerationOutdated, 5UL), (a.Events[^1].Kind, a.Events[^1].Generation));
    }

    [Fact]
    public void Later_generation_at_another_address_is_an_identity_conflict()
    {
        var a = EngineHarness.Started('a', 'b');
        a.Hear('b', TestNodes.Says('a', MemberState.Alive, generation: 5) with { Endpoint = TestNodes.Endpoint('z') });

        Assert.Equal((EngineEventKind.IdentityConflict, TestNodes.Endpoint('z')), (a.Events[^1].Kind, a.Events[^1].Endpoint));
    }

    [Fact]
    public void Old_death_is_only_a_suspicion_if_the_member_is_known_as_alive()
    {
        var a = EngineHarness.Started('a', 'b', 'c');
        a.Hear('b', TestNodes.Says('c', MemberState.Dead, history: true));
        a.Hear('b', TestNodes.Says('d', MemberState.Dead, history: true));

        Assert.Equal(MemberState.Suspect, a.Member('c').State);
        Assert.Equal(MemberState.Dead, a.Member('d').State);
    }

    [Fact]
    public void Suspicion_without_a_refutation_ends_in_death()
    {
        var a = EngineHarness.Started('a', 'b', 'c');
        a.Hear('b', TestNodes.Says('c', MemberState.Suspect, accuser: 'b'));
        a.Advance(a.Options.Timing.SuspicionMax(3));

        Assert.Equal((MemberState.Dead, a.Options.Self.Id), (a.Member('c').State, a.Member('c').Accuser));
        Assert.Contains(EvidenceKind.SuspicionExpired, Kinds(a.Member('c')));
    }

    [Fact]
    public void Suspicion_ends_only_with_a_refutation_of_a_higher_incarnation()
    {
        var a = EngineHarness.Started('a', 'b', 'c');
        a.Hear('b', TestNodes.Says('c', MemberState.Suspect, incarnation: 2, accuser: 'b'));
        a.Hear('b', TestNodes.Says('c', MemberState.Alive, incarnation: 2));
        Assert.Equal(MemberState.Suspect, a.Member('c').State);

        a.Hear('b', TestNodes.Says('c', MemberState.Alive, incarnation: 3));
        Assert.Equal((MemberState.Alive, null), (a.Member('c').State, a.Member('c').Suspicion));
        Assert.Equal([EvidenceKind.Accused, EvidenceKind.Refuted], Kinds(a.Member('c')));
    }

    [Fact]
    public void Case_file_names_each_accuser_once()
    {
        var a = EngineHarness.Started('a', 'b', 'c', 'd', 'e');
        a.Hear('b', TestNodes.Says('e', MemberState.Suspect, accuser: 'b'));
        a.Hear('c', TestNodes.Says('e', MemberState.Suspect, accuser: 'd'));
        a.Hear('c', TestNodes.Says('e', MemberState.Suspect, accuser: 'b'));

        Assert.Equal([TestNodes.Id('b'), TestNodes.Id('d')], a.Member('e').Evidence!.Accusers());
    }

    [Fact]
    public void Newer_suspicion_of_a_dead_member_replaces_its_death()
    {
        var a = EngineHarness.Started('a', 'b', 'c');
        a.Hear('b', TestNodes.Says('c', MemberState.Dead));
        a.Hear('b', TestNodes.Says('c', MemberState.Suspect, incarnation: 1, accuser: 'b'));

        Assert.Equal((MemberState.Suspect, 1UL), (a.Member('c').State, a.Member('c').Incarnation));
    }

    [Fact]
    public void Silent_leaving_member_is_declared_dead_after_detection_time()
    {
        var a = EngineHarness.Started('a', 'b');
        a.Hear('b', TestNodes.Says('b', MemberState.Leaving, incarnation: 1));
        a.Advance(a.Options.Timing.SuspicionMax(2));
        Assert.Equal(MemberState.Leaving, a.Member('b').State);

        a.Advance(a.Options.Timing.DetectionBound(2) * (a.Options.Timing.AwarenessMax + 1));
        Assert.Equal(MemberState.Dead, a.Member('b').State);
    }

    [Fact]
    public void New_generation_replaces_the_earlier_one_and_reports_its_death()
    {
        var a = EngineHarness.Started('a', 'b');
        a.Hear('b', TestNodes.Says('b', MemberState.Alive, incarnation: 4));
        a.Events.Clear();
        a.Hear('b', TestNodes.Says('b', MemberState.Alive, generation: 2));

        Assert.Equal((2UL, 0UL, MemberState.Alive), (a.Member('b').Instance.Generation, a.Member('b').Incarnation, a.Member('b').State));
        Assert.Equal([MemberState.Dead, MemberState.Alive], a.Events.Select(change => change.After));
        Assert.Equal([TestNodes.Instance('b', 1), TestNodes.Instance('b', 2)], a.Events.Select(change => change.Subject));
    }

    [Fact]
    public void Full_table_forgets_a_dead_member_or_else_refuses_new_ones()
    {
        var a = new EngineHarness(TestNodes.Options('a') with { MaxMembers = 3 });
        a.Do((engine, now) => engine.Start(now, joining: false));
        a.Hear('b', TestNodes.Says('b', MemberState.Alive));
        a.Hear('b', TestNodes.Says('c', MemberState.Dead));
        a.Hear('b', TestNodes.Says('d', MemberState.Alive));
        Assert.False(a.Engine.Table.TryFind(TestNodes.Id('c'), out _));
        Assert.True(a.Engine.Table.TryFind(TestNodes.Id('d'), out _));

        a.Hear('b', TestNodes.Says('e', MemberState.Alive));
        Assert.False(a.Engine.Table.TryFind(TestNodes.Id('e'), out _));
        Assert.Equal((EngineEventKind.TableFull, TestNodes.Instance('e')), (a.Events[^1].Kind, a.Events[^1].Subject));
    }

    [Fact]
    public void Full_table_ignores_deaths_of_unknown_members()
    {
        var a = new EngineHarness(TestNodes.Options('a') with { MaxMembers = 3 });
        a.Do((engine, now) => engine.Start(now, joining: false));
        a.Hear('b', TestNodes.Says('b', MemberState.Alive));
        a.Hear('b', TestNodes.Says('c', MemberState.Dead));
        a.Hear('b', TestNodes.Says('d', MemberState.Dead));

        Assert.True(a.Engine.Table.TryFind(TestNodes.Id('c'), out _)); // two nodes with different ones would exchange them again and again
        Assert.False(a.Engine.Table.TryFind(TestNodes.Id('d'), out _));
        Assert.DoesNotContain(a.Events, happened => happened.Kind == EngineEventKind.TableFull);
    }

    private static IEnumerable<EvidenceKind> Kinds(Member member) => member.Evidence!.ToArray().Select(entry => entry.Kind);
}
