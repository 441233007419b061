using Gossip.Swim;
using Xunit;

namespace Gossip.Tests.Swim.Membership;

/// <summary>The transitions that <see cref="IdentityClaim"/> documents.</summary>
public sealed class IdentityClaimTests
{
    private static readonly Guid ReplicaId = Guid.AllBitsSet;
    private static readonly Guid OtherReplicaId = new("00000000-0000-0000-0000-000000000001");
    private static readonly DuplicateNode RunningCopy = new(TestNodes.Endpoint('z'), ReplicaId, Precedence: 0);
    private static readonly SeedJoinResults Quiet = new(TimeSpan.Zero, IsRefused: false, AwaitsSeeds: false, IsAccepted: false, HasMembers: false);

    [Fact]
    public void Accepted_node_holds_its_id_against_any_duplicate()
    {
        var claim = Open();

        Assert.Equal(ClaimStep.Run, claim.OnSeedsTried(Quiet with { IsAccepted = true, HasMembers = true }));
        claim.OnDuplicate(RunningCopy);

        Assert.Equal((ClaimState.Held, 0UL), (claim.State, claim.Statement.Precedence));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Node_that_started_alone_yields_until_it_takes_part(bool takesPart)
    {
        var claim = Open();
        Assert.Equal((ClaimStep.Run, ClaimState.Alone), (claim.OnSeedsTried(Quiet), claim.State));

        if (takesPart)
        {
            claim.OnTakingPart();
        }

        claim.OnDuplicate(RunningCopy);
        Assert.Equal(takesPart ? ClaimState.Held : ClaimState.Yielded, claim.State);
    }

    [Fact]
    public void Refusal_by_members_is_retried_until_the_timeout()
    {
        var claim = Open();

        Assert.Equal(ClaimStep.Retry, claim.OnSeedsTried(Quiet with { IsRefused = true, Waited = IdentityClaim.Timeout }));
        Assert.Equal(ClaimStep.Yield, claim.OnSeedsTried(Quiet with { IsRefused = true, Waited = IdentityClaim.Timeout * 2 }));
        Assert.False(claim.IsLostToCopy);
    }

    [Fact]
    public void Only_a_directory_from_another_machine_awaits_silent_seeds()
    {
        Assert.Equal(ClaimStep.AwaitOriginal, Open(mayBeCopy: true).OnSeedsTried(Quiet with { AwaitsSeeds = true }));
        Assert.Equal(ClaimStep.Run, Open().OnSeedsTried(Quiet with { AwaitsSeeds = true }));
    }

    [Theory]
    [InlineData(true, false, true)]
    [InlineData(true, true, false)]
    [InlineData(false, false, false)]
    public void Outranked_node_waits_only_without_data_and_members(bool isNew, bool isAccepted, bool waits)
    {
        var claim = Open(isNew: isNew);
        claim.OnDuplicate(RunningCopy);
        Assert.Equal(ClaimState.Outranked, claim.State);

        Assert.Equal(waits ? ClaimStep.AwaitStop : ClaimStep.Yield, claim.OnSeedsTried(Quiet with { IsAccepted = isAccepted }));
        claim.OnWaited();

        Assert.Equal(waits ? ClaimState.Joining : ClaimState.Yielded, claim.State);
        Assert.Equal(!waits, claim.IsLostToCopy);
    }

    [Theory]
    [InlineData(true, false, true)]
    [InlineData(true, true, false)]
    [InlineData(false, false, false)]
    public void Leaving_node_lets_a_successor_pass_but_no_copy(bool isLeaving, bool isCopy, bool passes)
    {
        var holder = Open();
        holder.OnSeedsTried(Quiet with { IsAccepted = true, HasMembers = true });
        var newcomer = new IdentityClaim();
        newcomer.Open(new ClaimEvidence(isCopy ? ReplicaId : OtherReplicaId, Rank: 0), random: 0);

        var answer = holder.AnswerTo(newcomer.Statement.ReplicaId, isLeaving);
        newcomer.OnDuplicate(new DuplicateNode(TestNodes.Endpoint('a'), answer.ReplicaId, answer.Precedence));

        Assert.Equal(passes, newcomer.IsOpen);
    }

    [Theory]
    [InlineData(1, 5, true, true)]
    [InlineData(0, 5, true, false)]
    [InlineData(1, 4, true, false)]
    [InlineData(1, 5, false, false)]
    public void Openings_of_one_store_decide_after_the_rank_and_before_chance(byte rank, ulong openings, bool isCopy, bool wins)
    {
        var unlucky = new IdentityClaim();
        unlucky.Open(new ClaimEvidence(ReplicaId, rank) { Openings = openings }, random: 0);
        var lucky = new IdentityClaim();
        lucky.Open(new ClaimEvidence(isCopy ? ReplicaId : OtherReplicaId, Rank: 1) { Openings = 4 }, ulong.MaxValue);

        unlucky.OnDuplicate(Describe(lucky.Statement));
        lucky.OnDuplicate(Describe(unlucky.Statement));

        Assert.Equal((wins, !wins), (unlucky.IsOpen, lucky.IsOpen));
    }

    [Theory]
    [InlineData(5, true, true)]
    [InlineData(3, true, false)]
    [InlineData(5, false, false)]
    [InlineData(ulong.MaxValue, false, false)]
    public void Openings_of_an_empty_copy_count_only_against_another_empty_copy(ulong openings, bool isOtherEmpty, bool wins)
    {
        var empty = new IdentityClaim();
        empty.Open(new ClaimEvidence(ReplicaId, Rank: 2) { Openings = 1, EmptyOpenings = openings }, random: wins ? 0 : ulong.MaxValue);
        var other = new IdentityClaim();
        other.Open(
            new ClaimEvidence(ReplicaId, Rank: 2) { Openings = isOtherEmpty ? 1UL : 4, EmptyOpenings = isOtherEmpty ? 4UL : 0 },
            random: wins ? ulong.MaxValue : 0);

        empty.OnDuplicate(Describe(other.Statement));
        other.OnDuplicate(Describe(empty.Statement));

        Assert.Equal((wins, !wins), (empty.IsOpen, other.IsOpen));
    }

    [Fact]
    public void Copy_that_sends_no_openings_is_judged_by_its_precedence()
    {
        var claim = new IdentityClaim();
        claim.Open(new ClaimEvidence(ReplicaId, Rank: 1) { Openings = 5 }, random: 0);

        claim.OnDuplicate(RunningCopy with { Precedence = claim.Statement.Precedence + 1 });

        Assert.True(claim.IsLost);
    }

    private static DuplicateNode Describe(ClaimStatement said) => new(TestNodes.Endpoint('a'), said.ReplicaId, said.Precedence, said.Openings, said.Token);

    private static IdentityClaim Open(bool mayBeCopy = false, bool isNew = false)
    {
        var claim = new IdentityClaim();
        claim.Open(new ClaimEvidence(ReplicaId, Rank: 2, mayBeCopy, isNew), random: 7);
        return claim;
    }
}
