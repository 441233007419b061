using Gossip.Silos;
using Xunit;

namespace Gossip.Tool.Tests;

public sealed class SiloMembersTests
{
    private const string Address = "127.0.0.1:11111@1";

    [Theory]
    [InlineData("Active", MemberState.Alive, false, false)]
    [InlineData("Active", MemberState.Alive, true, true)]
    [InlineData("Active", MemberState.Suspect, false, true)]
    [InlineData("Dead", MemberState.Suspect, true, false)]
    public void Absent_cordon_is_known_only_from_current_metadata(string status, MemberState state, bool lacksMetadata, bool isUnknown)
    {
        var metadata = new MetadataMap(new Dictionary<string, MetadataValue> { ["orleans.silo"] = Address });
        var member = new ClusterMember(new NodeId(1)) { State = state, Metadata = metadata, LacksMetadata = lacksMetadata };
        var row = new SiloEntry("web", status, Address, null, null, null);

        var silo = Assert.Single(SiloMembers.WithCordons([row], [member]));

        Assert.Equal(isUnknown, silo.IsCordonUnknown);
        Assert.Null(silo.Cordon);
    }
}
