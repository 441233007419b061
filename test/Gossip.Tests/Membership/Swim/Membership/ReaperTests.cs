using Gossip.Swim;
using Xunit;

namespace Gossip.Tests.Swim.Membership;

public class ReaperTests
{
    private static readonly ProtocolTiming Timing = ProtocolTiming.Lan with
    {
        TombstoneRetention = TimeSpan.FromMinutes(10),
        MetadataTombstoneRetention = TimeSpan.FromMinutes(2),
    };

    [Theory]
    [InlineData(MemberState.Dead)]
    [InlineData(MemberState.Left)]
    public void Dead_or_left_member_is_forgotten_only_after_its_retention(MemberState state)
    {
        var a = Start();
        a.Hear('b', TestNodes.Says('b', state));
        a.Advance(Timing.TombstoneRetention - Timing.SyncInterval);
        Assert.True(a.Engine.Table.TryFind(TestNodes.Id('b'), out _));

        a.Advance(Timing.SyncInterval * 2);
        Assert.False(a.Engine.Table.TryFind(TestNodes.Id('b'), out _));
        Assert.Equal(1, a.Engine.Table.Count);
    }

    [Fact]
    public void Retention_includes_the_age_of_a_death_at_other_members()
    {
        var a = Start();
        var age = Timing.TombstoneRetention - (Timing.SyncInterval * 3);
        a.Hear('b', TestNodes.Says('c', MemberState.Dead) with { AgeSeconds = (ulong)age.TotalSeconds });
        a.Hear('b', TestNodes.Says('d', MemberState.Dead) with { AgeSeconds = (ulong)Timing.TombstoneRetention.TotalSeconds + 1 });
        Assert.True(a.Engine.Table.TryFind(TestNodes.Id('c'), out _));
        Assert.False(a.Engine.Table.TryFind(TestNodes.Id('d'), out _));

        a.Advance(Timing.SyncInterval * 4);
        Assert.False(a.Engine.Table.TryFind(TestNodes.Id('c'), out _));
    }

    [Fact]
    public void Deleted_facts_of_the_node_are_forgotten_after_their_retention()
    {
        var a = Start();
        a.Do((engine, now) => engine.ChangeMetadata(now, [new(MetadataKind.Tag, "web", true)]));
        a.Do((engine, now) => engine.ChangeMetadata(now, [new(MetadataKind.Tag, "web", null)]));
        a.Advance(Timing.MetadataTombstoneRetention - Timing.SyncInterval);
        Assert.Equal(1, a.Engine.Table.Local.Metadata.Count);

        a.Advance(Timing.SyncInterval * 3);
        Assert.Equal(0, a.Engine.Table.Local.Metadata.Count);
        Assert.Equal(a.Engine.Table.Local.Metadata.Version, a.Engine.Table.Local.Metadata.Floor);
    }

    private static EngineHarness Start()
    {
        var harness = new EngineHarness(TestNodes.Options('a') with { Timing = Timing });
        harness.Do((engine, now) => engine.Start(now, joining: false));
        return harness;
    }
}
