using System.Net;
using Gossip.Coordination;
using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Swim;
using Gossip.Tests.Paxos;
using Xunit;

namespace Gossip.Tests.Node.Registers;

public sealed class AnnouncedStatusTests
{
    [Theory]
    [InlineData(MemberState.Alive, false)]
    [InlineData(MemberState.Dead, true)]
    public void Recovery_is_advised_only_when_no_running_voter_may_complete_the_majority(MemberState silentVoter, bool isAdvised)
    {
        var local = Member(3, MemberState.Alive, isLocal: true);
        var serving = Member(0, MemberState.Alive, LonelyEngine.Here(0, tells: LonelyEngine.Seats).Announcement);
        var view = new ClusterView(1, local, [serving, Member(1, silentVoter), Member(2, MemberState.Dead), local]);

        var status = AnnouncedStatus.Read(NodeCoordination.Role, view, expected: null)!;

        Assert.False(status.HasQuorum);
        Assert.Equal(isAdvised, status.Diagnosis.Contains("`gossip table recover`", StringComparison.Ordinal));
    }

    private static ClusterMember Member(int node, MemberState state, PaxosAnnouncement? announcement = null, bool isLocal = false) => new()
    {
        Instance = new NodeInstance(LonelyEngine.Here(node).Id, 1),
        Address = new IPEndPoint(IPAddress.Loopback, 1 + node),
        State = state,
        Incarnation = 0,
        IsLocal = isLocal,
        SystemMetadata = MetadataMap.Empty.With(
            announcement is null ? [] : [MetadataEntry.Create(MetadataKind.System, NodeCoordination.Role.Keys.Announcement, announcement.Encode(), 1)]),
    };
}
