using Gossip.Silos;
using Gossip.Tests.Swim;
using Xunit;

namespace Gossip.Tests.Silos;

/// <summary>A client whose copy of Orleans' membership lists the silo a. It finds the silo b, and then loses all members.</summary>
public sealed class SiloDirectoryTests
{
    private static readonly ClusterMember Client = new(TestNodes.Instance('c').Id) { IsLocal = true };
    private static readonly ClusterMember A = Silo('a');
    private static readonly ClusterMember B = Silo('b');

    private readonly StubContext _node = new();
    private readonly SiloDirectory _roster;

    public SiloDirectoryTests() => _roster = new SiloDirectory(_node);

    [Fact]
    public void Silo_that_is_newer_than_the_copy_stays_while_the_client_finds_the_others_again()
    {
        TakeCopy();
        See(A, B);

        Assert.Contains(B.Id, See());
        Assert.Contains(B.Id, See(A));
    }

    [Fact]
    public void Next_copy_ends_the_memory_of_a_silo_that_it_lacks()
    {
        TakeCopy();
        See(A, B);
        See();

        TakeCopy();

        Assert.DoesNotContain(B.Id, See());
    }

    [Fact]
    public void Silo_that_a_later_copy_lacks_is_forgotten_at_once()
    {
        See(A, B);
        TakeCopy();

        Assert.DoesNotContain(B.Id, See());
    }

    [Fact]
    public void Unlisted_silo_that_has_given_notice_of_its_stop_is_no_target()
    {
        TakeCopy();
        See(A, B);

        _roster.TakeNotice(new SiloNotice(B.Instance, IsStopping: true, Subscriptions: 0));

        Assert.DoesNotContain(B.Id, See());
    }

    [Theory]
    [InlineData(MemberState.Dead)]
    [InlineData(MemberState.Left)]
    public void Unlisted_silo_that_gossip_has_seen_end_is_forgotten(MemberState end)
    {
        TakeCopy();
        See(A, B with { State = end });

        Assert.DoesNotContain(B.Id, See());
    }

    [Fact]
    public void Node_without_Orleans_remembers_no_silo()
    {
        See();
        See(A, B);

        Assert.Equal([Client.Id], See());
    }

    [Fact]
    public void Digest_is_zero_while_Orleans_and_gossip_disagree_and_follows_the_tags()
    {
        TakeCopy();

        Assert.Equal(0UL, DigestOf());
        Assert.Equal(0UL, DigestOf(A, B));
        Assert.Equal(0UL, DigestOf(A with { State = MemberState.Suspect }));
        Assert.Equal(0x32C1EE6B02B7E995UL, DigestOf(A)); // nodes of all versions must compute the same number
        Assert.Equal(DigestOf(A), DigestOf(A, B with { State = MemberState.Dead }));
        Assert.NotEqual(DigestOf(A), DigestOf(A with { Tags = ["web"] }));

        ulong DigestOf(params ClusterMember[] silos)
        {
            See(silos);
            return _roster.Digest();
        }
    }

    [Theory]
    [InlineData(MemberState.Dead, true, true)]
    [InlineData(MemberState.Dead, false, false)]
    [InlineData(MemberState.Alive, true, false)]
    public void Failure_is_left_out_only_if_Orleans_confirms_a_death_from_before_the_send(MemberState atSend, bool isConfirmed, bool succeeds)
    {
        var later = isConfirmed ? MessageHostState.Dead : MessageHostState.Active;
        TakeCopy();
        See(A with { State = atSend }, B);
        var recipient = Target.Recipient.Of(_roster.Routing, A.Id);
        See(A with { State = MemberState.Dead }, B);
        _roster.TakeMembership(new Dictionary<string, MessageHostState> { ["a"] = later });
        var result = new SendResult(new TargetResult(A.Instance, SendOutcome.Left, null), new TargetResult(B.Instance, SendOutcome.Handled, null));

        Assert.Equal(succeeds, global::Gossip.Messaging.GroupDeliveryRule.WithoutEarlierDeaths(result, [recipient], _roster.Routing).Succeeded);
    }

    private static ClusterMember Silo(char name) => new(TestNodes.Instance(name).Id)
    {
        Metadata = new(new Dictionary<string, MetadataValue> { ["orleans.silo"] = $"{name}" }),
    };

    private void TakeCopy() => _roster.TakeMembership(new Dictionary<string, MessageHostState> { ["a"] = MessageHostState.Active });

    /// <summary>Changes gossip's view, and returns the nodes that a message can then select.</summary>
    private List<NodeId> See(params ClusterMember[] silos)
    {
        _node.Views.Publish(new ClusterView([Client, .. silos]));
        return [.. _roster.Routing.View.Present.Select(static member => member.Id)];
    }
}
