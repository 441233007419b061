using Gossip.Discovery;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Discovery.Dns;

public sealed class DnsAnswerTests
{
    [Fact]
    public void Aliases_within_an_answer_are_followed_and_loops_end()
    {
        Assert.Equal(("c", 1), Follow(Alias("a", "b"), Alias("b", "c"), Service("c", 0, 0)));
        Assert.Equal(("c", 0), Follow(Alias("a", "b"), Alias("b", "c"), Service("d", 0, 0)));
        Assert.Equal(("a", 2), Follow(Service("a", 0, 0), Service("a", 1, 0)));
        Assert.Equal(("a", 0), Follow());
        Assert.Equal(0, Follow(Alias("a", "b"), Alias("b", "a")).Item2);
    }

    [Fact]
    public void Lower_priorities_come_first()
    {
        var random = new SeededRandom(1);
        var arranged = DnsAnswer.OrderByPriorityAndWeight([Service("x", 20, 9), Service("x", 0, 0), Service("x", 10, 1), Service("x", 10, 5)], random.Next)
            .Select(record => (int)record.Service.Priority);
        Assert.Equal([0, 10, 10, 20], arranged);
    }

    [Fact]
    public void Records_of_equal_priority_are_drawn_by_weight()
    {
        const int rounds = 20_000;
        var random = new SeededRandom(1);
        var first = new Dictionary<ushort, int>();
        for (var round = 0; round < rounds; round++)
        {
            DnsRecord[] arranged =
            [
                .. DnsAnswer.OrderByPriorityAndWeight([Service("x", 0, 60), Service("x", 0, 0), Service("x", 0, 30), Service("x", 0, 10)], random.Next),
            ];
            Assert.Equal(4, arranged.Distinct().Count());
            first[arranged[0].Service.Weight] = first.GetValueOrDefault(arranged[0].Service.Weight) + 1;
        }

        Assert.InRange(first[60], rounds * 0.57, rounds * 0.62);
        Assert.InRange(first[30], rounds * 0.28, rounds * 0.32);
        Assert.InRange(first[10], rounds * 0.08, rounds * 0.12);
        Assert.InRange(first[0], 1, rounds * 0.02);
    }

    [Fact]
    public void Root_target_means_that_the_service_does_not_exist() =>
        Assert.Empty(DnsAnswer.OrderByPriorityAndWeight([new DnsRecord("x", DnsType.Srv) { Target = "" }], static _ => 0));

    private static DnsRecord Alias(string name, string target) => new(name, DnsType.Cname) { Target = target };

    private static DnsRecord Service(string name, ushort priority, ushort weight) =>
        new(name, DnsType.Srv) { Target = "t", Service = new DnsService(priority, weight, 1) };

    private static (string, int) Follow(params DnsRecord[] answers)
    {
        var answer = DnsAnswer.FromResponse(new DnsResponse(1, new DnsQuestion("a", DnsType.Srv), DnsCode.NoError, false) { Answers = answers });
        return (answer.Owner, answer.Records.Count);
    }
}
