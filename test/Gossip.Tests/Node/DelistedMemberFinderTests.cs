using System.Net;
using Gossip.Node;
using Gossip.Paxos;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>Node 1 reads the list, and knows the silo 2 and the member 3.</summary>
public sealed class DelistedMemberFinderTests
{
    private static readonly MetadataMap SiloMetadata = new(new Dictionary<string, MetadataValue> { ["orleans.silo"] = "127.0.0.1:11111@1" });

    private static readonly ClusterView View = new(Enumerable.Range(1, 3).Select(static number =>
        new ClusterMember(new NodeId((ulong)number))
        {
            Address = new IPEndPoint(IPAddress.Loopback, number),
            IsLocal = number == 1,
            Metadata = number == 2 ? SiloMetadata : MetadataMap.Empty,
        }));

    [Theory]
    [InlineData("123 12 12 12 12 12 12", "3")]
    [InlineData("123 12 12 12 12 12", "")] // an older answer may have come between
    [InlineData("12 12 12 12 12 12 12", "")]
    [InlineData("123 12 12 12 12 12 12 123", "")]
    [InlineData("123 2 2 2 2 2 2", "")]
    [InlineData("123 - - - - - - 12", "")]
    [InlineData("123 12 12 12 12 12 12 -", "3")]
    public void Member_is_unlisted_when_the_list_has_lacked_it_for_five_seconds(string answers, string expected) =>
        Assert.Equal(expected, Play(answers.Split(' ')));

    [Theory]
    [InlineData(35, "")]
    [InlineData(36, "2")]
    public void Silo_that_was_never_listed_is_unlisted_once_the_list_cannot_lag(int answers, string expected) =>
        Assert.Equal(expected, Play(Enumerable.Repeat("1", answers)));

    private static string Play(IEnumerable<string> answers)
    {
        var (delistings, list, unlisted) = (new DelistedMemberFinder(), new NodeList(), "");
        foreach (var (second, answer) in answers.Index())
        {
            var (now, nodes) =
                (TimeSpan.FromSeconds(second), View.Members.Where(member => answer.Contains($"{member.Address.Port}", StringComparison.Ordinal)));
            list = list.With(now, [.. nodes.Select(static member => member.Endpoint)], View.Local.Endpoint);
            unlisted = delistings.Update(now, list, View) is { } changed
                ? string.Concat(changed.Select(static member => View.Find(member.Id)!.Address.Port))
                : unlisted;
        }

        return unlisted;
    }
}
