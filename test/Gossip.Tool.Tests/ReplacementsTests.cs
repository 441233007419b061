using Gossip.Silos;
using Xunit;

namespace Gossip.Tool.Tests;

public sealed class ReplacementsTests
{
    /// <summary>A silo is written as ENDPOINT@START, and a dead one also has the time of its crash.</summary>
    [Theory]
    [InlineData("a@1-100 b@50", "")]
    [InlineData("a@1-100 b@50 c@110", "a@1>c@110")]
    [InlineData("a@1-100 a@90", "a@1>a@90")]
    [InlineData("a@1-100 b@2-101 a@110", "a@1>a@110")]
    [InlineData("a@1-100 b@2-101 c@110", "b@2>c@110")]
    [InlineData("a@1-100 b@110-120 c@130", "a@1>b@110 b@110>c@130")]
    public void Dead_silo_is_replaced_by_one_that_started_after_its_crash(string silos, string expected)
    {
        List<ClusterMember> members = [];
        List<Explanation> deaths = [];
        foreach (var parts in silos.Split(' ').Select(static silo => silo.Split('-')))
        {
            var metadata = new MetadataMap(new Dictionary<string, MetadataValue> { ["orleans.silo"] = parts[0] });
            var member = new ClusterMember(NodeId.Derive("test", parts[0])) { Name = parts[0], Metadata = metadata };
            if (parts is [_, var crash])
            {
                var time = SiloMembers.StartOf($"@{crash}")!.Value;
                member = member with { State = MemberState.Dead };
                deaths.Add(new Explanation(member, time.AddMinutes(1), [new Evidence(time, EvidenceKind.Accused, default)], [], null));
            }

            members.Add(member);
        }

        var successors = ReplacementSiloFinder.Find(members, deaths);

        var replaced = members.Where(member => successors.ContainsKey(member.Id));
        Assert.Equal(expected, string.Join(' ', replaced.Select(member => $"{member.Name}>{successors[member.Id].Name}")));
    }
}
