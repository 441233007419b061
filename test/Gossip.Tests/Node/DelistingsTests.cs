using System.Net;
using Gossip.Agreement;
using Gossip.Node;
using Xunit;

namespace Gossip.Tests.Node;

/// <summary>Node 1 reads the list, and knows the members 2 and 3.</summary>
public sealed class DelistingsTests
{
    private static readonly ClusterView View = new(Enumerable.Range(1, 3).Select(static number =>
        new ClusterMember(new NodeId((ulong)number)) { Address = new IPEndPoint(IPAddress.Loopback, number), IsLocal = number == 1 }));

    [Theory]
    [InlineData("123 12 12 12 12 12", "3")]
    [InlineData("123 12 12 12 12", "")] // an older answer may have come between
    [InlineData("12 12 12 12 12 12", "")]
    [InlineData("123 12 12 12 12 12 123", "")]
    [InlineData("123 2 2 2 2 2", "")]
    [InlineData("123 - - - - -", "")]
    [InlineData("123 12 12 12 12 12 -", "3")]
    public void Member_is_unlisted_five_seconds_after_the_list_last_had_it(string answers, string expected)
    {
        var (delistings, list, unlisted) = (new Delistings(), new NodeList(), "");
        foreach (var (second, answer) in answers.Split(' ').Index())
        {
            var (now, nodes) = (TimeSpan.FromSeconds(second), View.Members.Where(member => answer.Contains($"{member.Address.Port}", StringComparison.Ordinal)));
            list = list.With(now, [.. nodes.Select(static member => member.Endpoint)], View.Local.Endpoint);
            unlisted = delistings.Update(now, list, View) is { } changed ? string.Concat(changed.Select(static member => View.Find(member.Id)!.Address.Port)) : unlisted;
        }

        Assert.Equal(expected, unlisted);
    }
}
