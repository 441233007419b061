using Gossip.Swim;
using Gossip.Tests.Wire;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Swim.Membership;

/// <summary>Which nodes may join, and the reason that a refused one gets: node b asks node a.</summary>
public class JoinResponderTests
{
    private const long Token = 7;
    private const long Connection = 3;

    [Fact]
    public void New_member_and_its_host_know_each_other_after_the_join()
    {
        var (a, b) = (EngineHarness.Started('a'), Joining('b'));

        Assert.Equal(JoinStatus.Accepted, Join(b, a));
        Assert.Equal(MemberState.Alive, a.Member('b').State);
        Assert.Equal(MemberState.Alive, b.Member('a').State);
        Assert.Equal(MemberState.Alive, b.Engine.Table.Local.State);
        Assert.Equal(TestNodes.Instance('a'), b.Events.Last(settled => settled.Kind == EngineEventKind.JoinSettled).Subject);
    }

    [Fact]
    public void Node_of_another_cluster_is_refused_and_not_added()
    {
        var a = EngineHarness.Started('a');
        var b = Joining(TestNodes.Options('b') with { ClusterHash = PacketHeader.HashCluster("other", "") });

        Assert.Equal(JoinStatus.ClusterMismatch, Join(b, a));
        Assert.Equal(1, a.Engine.Table.Count);
        Assert.Equal(1, b.Engine.Table.Count);
    }

    [Theory]
    [InlineData(1, 1, JoinStatus.Accepted)]
    [InlineData(0, 3, JoinStatus.Accepted)]
    [InlineData(2, 3, JoinStatus.VersionMismatch)]
    [InlineData(0, 0, JoinStatus.VersionMismatch)]
    public void The_ranges_of_protocol_versions_must_overlap(ulong min, ulong max, object expected)
    {
        var a = EngineHarness.Started('a');
        a.Receive(new PacketSource(default, Connection), TestPacket.Of(TestNodes.Instance('b'), (ref WireWriter writer) =>
        {
            var mark = writer.Begin((int)MessageKind.JoinRequest);
            writer.Number(1, (ulong)Token);
            writer.Number(2, min);
            writer.Number(3, max);
            var statement = writer.Begin(5);
            TestNodes.Says('b', MemberState.Alive).WriteFields(ref writer);
            writer.End(statement);
            writer.End(mark);
        }));

        Assert.Equal(expected, ReplyStatus(a.Take()));
    }

    [Fact]
    public void Join_request_in_a_later_wire_version_is_still_answered()
    {
        var a = EngineHarness.Started('a');
        var b = Joining('b');
        b.Do((engine, now) => engine.Join(now, TestNodes.Endpoint('a'), Token));
        var request = b.Take().Single().Bytes;
        request[1] = PacketHeader.CurrentVersion + 1;
        a.Receive(new PacketSource(default, Connection), request);

        // Its range still includes this version, so it may join and write it.
        Assert.Equal(JoinStatus.Accepted, ReplyStatus(a.Take()));
    }

    [Fact]
    public void AcceptsApplicationVersion_decides_which_nodes_may_join()
    {
        var a = new EngineHarness(TestNodes.Options('a') with { AcceptsApplicationVersion = version => version == "2.0" });
        a.Do((engine, now) => engine.Start(now, joining: false));

        Assert.Equal(JoinStatus.VersionMismatch, Join(Joining(TestNodes.Options('b') with { ApplicationVersion = "1.0" }), a));
        Assert.Equal(JoinStatus.Accepted, Join(Joining(TestNodes.Options('c') with { ApplicationVersion = "2.0" }), a));
    }

    [Fact]
    public void Join_that_reaches_the_node_itself_ends_with_status_Self()
    {
        var a = EngineHarness.Started('a');
        a.Do((engine, now) => engine.Join(now, TestNodes.Endpoint('x'), Token));
        a.Receive(new PacketSource(default, Connection), a.Take().Single().Bytes);
        a.Receive(new PacketSource(default, Connection + 1), a.Take().Single().Bytes);

        Assert.Equal(JoinStatus.Self, a.Events.Single(settled => settled.Kind == EngineEventKind.JoinSettled).Status);
        Assert.Equal(1, a.Engine.Table.Count);
    }

    [Fact]
    public void Second_process_with_the_node_id_of_the_host_is_refused() =>
        Assert.Equal(JoinStatus.DuplicateId, Join(Joining(TestNodes.Options('a') with { Self = TestNodes.Instance('a', 9) }), EngineHarness.Started('a')));

    [Fact]
    public void Duplicate_node_id_is_refused_until_the_first_member_is_dead()
    {
        var a = EngineHarness.Started('a', 'b');
        var second = TestNodes.Options('b') with { Self = TestNodes.Instance('b', 9), Endpoint = TestNodes.Endpoint('z') };

        Assert.Equal(JoinStatus.DuplicateId, Join(Joining(second), a));
        Assert.Equal(TestNodes.Endpoint('b'), a.Member('b').Endpoint);

        a.Hear('c', TestNodes.Says('b', MemberState.Dead));
        Assert.Equal(JoinStatus.Accepted, Join(Joining(second), a));
        Assert.Equal(TestNodes.Endpoint('z'), a.Member('b').Endpoint);
    }

    [Fact]
    public void Restarted_node_at_the_same_address_joins_at_once()
    {
        var a = EngineHarness.Started('a', 'b');

        Assert.Equal(JoinStatus.Accepted, Join(Joining(TestNodes.Options('b') with { Self = TestNodes.Instance('b', 2) }), a));
        Assert.Equal(2UL, a.Member('b').Instance.Generation);
    }

    [Fact]
    public void Node_with_an_older_generation_is_refused_and_learns_the_latest()
    {
        var a = EngineHarness.Started('a');
        a.Hear('c', TestNodes.Says('b', MemberState.Dead, generation: 8));
        var b = Joining('b');

        Assert.Equal(JoinStatus.StaleGeneration, Join(b, a));
        Assert.Equal(8UL, b.Events.Single(outdated => outdated.Kind == EngineEventKind.GenerationOutdated).Generation);
    }

    [Fact]
    public void Join_to_a_full_table_is_refused_with_status_Full()
    {
        var a = new EngineHarness(TestNodes.Options('a') with { MaxMembers = 2 });
        a.Do((engine, now) => engine.Start(now, joining: false));

        Assert.Equal(JoinStatus.Accepted, Join(Joining('b'), a));
        Assert.Equal(JoinStatus.Full, Join(Joining('c'), a));
        Assert.False(a.Engine.Table.TryFind(TestNodes.Id('c'), out _));
    }

    [Fact]
    public void Join_request_by_datagram_or_for_another_node_is_not_answered()
    {
        var a = EngineHarness.Started('a');
        var b = Joining('b');
        b.Do((engine, now) => engine.Join(now, TestNodes.Endpoint('a'), Token));
        var request = b.Take().Single().Bytes;
        a.Receive(new PacketSource(TestNodes.Endpoint('b'), 0), request);
        Assert.DoesNotContain(a.Take(), packet => PacketText.Describe(packet).Contains("joinreply", StringComparison.Ordinal));

        var (_, body, _) = TestPacket.Messages(request)[0];
        a.Receive(new PacketSource(default, Connection), TestPacket.Of(TestNodes.Instance('c'), MessageKind.JoinRequest, body));
        Assert.Empty(a.Take());
        Assert.Equal(1, a.Engine.Table.Count);
    }

    [Fact]
    public void Join_ends_as_TimedOut_without_an_answer_or_as_Unreachable()
    {
        var b = Joining('b');
        b.Do((engine, now) => engine.Join(now, TestNodes.Endpoint('a'), Token));
        b.Do((engine, now) => engine.Join(now, TestNodes.Endpoint('c'), Token + 1));
        b.Do((engine, now) => engine.OnUndeliverable(now, TestNodes.Endpoint('c'), refused: false));
        b.Advance(b.Options.Timing.JoinTimeout);

        var settled = b.Events.Where(settled => settled.Kind == EngineEventKind.JoinSettled).Select(settled => (settled.Token, settled.Status));
        Assert.Equal([(Token + 1, JoinStatus.Unreachable), (Token, JoinStatus.TimedOut)], settled);
    }

    [Theory]
    [InlineData(2, 1, "newcomer")]
    [InlineData(1, 2, "host")]
    [InlineData(null, 2, "newcomer")] // the host already runs
    [InlineData(2, null, "host")]
    [InlineData(null, null, "")]
    public void At_most_one_of_two_twins_gives_way(int? hostRank, int? newcomerRank, string loser)
    {
        var host = Joining(TestNodes.Options('a') with { Claim = ClaimOf(hostRank) });

        // Even the generation is the same.
        var newcomer = Joining(TestNodes.Options('a') with { Endpoint = TestNodes.Endpoint('z'), Claim = ClaimOf(newcomerRank) });

        Assert.Equal(newcomerRank > hostRank ? JoinStatus.NotReady : JoinStatus.DuplicateId, Join(newcomer, host));
        Assert.Equal(loser == "host", host.Options.Claim.IsLost);
        Assert.Equal(loser == "newcomer", newcomer.Options.Claim.IsLost);
    }

    [Fact]
    public void Newcomer_gives_way_to_the_new_owner_of_its_directory()
    {
        var (owner, former) = TwinsWithDirectories(isSameDirectory: true);

        Assert.Equal(JoinStatus.DuplicateId, Join(former, owner));
        Assert.Equal((true, false), (owner.Options.Claim.IsOpen, former.Options.Claim.IsOpen));
    }

    [Fact]
    public void Host_gives_way_to_the_new_owner_of_its_directory()
    {
        var (owner, former) = TwinsWithDirectories(isSameDirectory: true);
        owner.Do((engine, now) => engine.Join(now, former.Options.Endpoint, Token));

        Exchange(owner, former);
        Exchange(owner, former);

        Assert.Equal((true, false), (owner.Options.Claim.IsOpen, former.Options.Claim.IsOpen));
    }

    /// <summary>Version 0.9 gives way without asking for the token.</summary>
    [Fact]
    public void Newcomer_stays_if_the_new_owner_of_its_directory_has_given_way()
    {
        var (owner, former) = TwinsWithDirectories(isSameDirectory: true);
        var said = former.Options.Claim.Statement;
        owner.Options.Claim.OnDuplicate(new DuplicateNode(former.Options.Endpoint, said.ReplicaId, said.Precedence));

        Assert.Equal(JoinStatus.NotReady, Join(former, owner));
        Assert.Equal((false, true), (owner.Options.Claim.IsOpen, former.Options.Claim.IsOpen));
    }

    [Fact]
    public void Host_gets_the_token_of_a_copy_before_it_gives_way()
    {
        var (host, newcomer) = TwinsWithDirectories(isSameDirectory: false);
        newcomer.Do((engine, now) => engine.Join(now, host.Options.Endpoint, Token));

        Exchange(newcomer, host);
        Assert.True(host.Options.Claim.IsOpen);
        Assert.DoesNotContain(newcomer.Events, static settled => settled.Kind == EngineEventKind.JoinSettled);

        Exchange(newcomer, host);
        Assert.True(host.Options.Claim.IsLostToCopy);
        Assert.Equal(JoinStatus.NotReady, newcomer.Events.Single(static settled => settled.Kind == EngineEventKind.JoinSettled).Status);
    }

    [Fact]
    public void Newcomer_sends_its_token_once_and_keeps_its_deadline()
    {
        var (host, newcomer) = TwinsWithDirectories(isSameDirectory: false);
        newcomer.Do((engine, now) => engine.Join(now, host.Options.Endpoint, Token));
        newcomer.Advance(newcomer.Options.Timing.JoinTimeout / 2);
        var demand = Exchange(newcomer, host);
        Assert.Single(newcomer.Take());

        newcomer.Receive(new PacketSource(host.Options.Endpoint, Connection), demand.Bytes);
        newcomer.Advance(newcomer.Options.Timing.JoinTimeout / 2);

        Assert.Empty(newcomer.Take());
        Assert.Equal(JoinStatus.TimedOut, newcomer.Events.Single(static settled => settled.Kind == EngineEventKind.JoinSettled).Status);
    }

    [Fact]
    public void Starting_node_does_not_give_way_to_a_client_with_its_id()
    {
        var host = Joining(TestNodes.Options('a') with { Claim = ClaimOf(rank: 1) });
        var client = Joining(TestNodes.Options('a') with { Self = TestNodes.Instance('a', 9), Traits = MemberTraits.Client | MemberTraits.StreamOnly });

        Assert.Equal(JoinStatus.DuplicateId, Join(client, host));
        Assert.False(host.Options.Claim.IsLost);
    }

    [Fact]
    public void Member_does_not_join_through_the_twin_of_a_living_member()
    {
        var a = EngineHarness.Started('a', 'b');
        var twin = Joining(TestNodes.Options('b') with { Self = TestNodes.Instance('b', 9), Endpoint = TestNodes.Endpoint('z') });

        Assert.Equal(JoinStatus.NotReady, Join(a, twin));
        Assert.Equal(TestNodes.Instance('b'), a.Member('b').Instance);
    }

    /// <summary>The later process has opened its directory last. The earlier one has the higher rank.</summary>
    private static (EngineHarness Later, EngineHarness Earlier) TwinsWithDirectories(bool isSameDirectory)
    {
        var (laterToken, earlierToken) = (Guid.NewGuid(), Guid.NewGuid());
        var (later, earlier) = (new IdentityClaim(), new IdentityClaim());
        later.Open(new ClaimEvidence(Guid.AllBitsSet, Rank: 0) { Token = laterToken, ReadToken = () => laterToken }, random: 0);
        earlier.Open(
            new ClaimEvidence(Guid.AllBitsSet, Rank: 2) { Token = earlierToken, ReadToken = () => isSameDirectory ? laterToken : earlierToken },
            random: 0);
        return (
            Joining(TestNodes.Options('a') with { Claim = later }),
            Joining(TestNodes.Options('a') with { Endpoint = TestNodes.Endpoint('z'), Claim = earlier }));
    }

    private static IdentityClaim ClaimOf(int? rank)
    {
        var claim = new IdentityClaim();
        if (rank is { } open)
        {
            claim.Open(new ClaimEvidence(Guid.AllBitsSet, (byte)open), random: ulong.MaxValue / (ulong)open);
        }

        return claim;
    }

    private static EngineHarness Joining(char name) => Joining(TestNodes.Options(name));

    private static EngineHarness Joining(EngineOptions options)
    {
        var harness = new EngineHarness(options);
        harness.Do((engine, now) => engine.Start(now, joining: true));
        return harness;
    }

    /// <summary>Delivers the request, the reply and the newcomer's next packet, and returns the outcome at the newcomer.</summary>
    private static JoinStatus Join(EngineHarness newcomer, EngineHarness host)
    {
        host.Take(); // what is left of an earlier join
        newcomer.Do((engine, now) => engine.Join(now, host.Options.Endpoint, Token));
        Exchange(newcomer, host);
        foreach (var packet in newcomer.Take().Where(packet => packet.Path == TransmitPath.Stream))
        {
            host.Receive(new PacketSource(default, Connection), packet.Bytes);
        }

        return newcomer.Events.Single(settled => settled.Kind == EngineEventKind.JoinSettled).Status;
    }

    /// <summary>Delivers the newcomer's request and the reply, and returns the reply.</summary>
    private static SentPacket Exchange(EngineHarness newcomer, EngineHarness host)
    {
        host.Receive(new PacketSource(default, Connection), newcomer.Take().Single().Bytes);
        var reply = host.Take().Single(packet => packet.Path == TransmitPath.Connection);
        newcomer.Receive(new PacketSource(host.Options.Endpoint, Connection), reply.Bytes);
        return reply;
    }

    private static JoinStatus ReplyStatus(List<SentPacket> packets)
    {
        var status = 0;
        var reader = new WireReader(
            packets.SelectMany(packet => TestPacket.Messages(packet.Bytes)).Single(message => message.Kind == MessageKind.JoinReply).Body);
        while (reader.Next())
        {
            if (reader.Field == 6)
            {
                reader.Read(ref status);
            }
        }

        return (JoinStatus)status;
    }
}
