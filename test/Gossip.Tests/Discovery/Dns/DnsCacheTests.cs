using System.Net;
using Gossip.Discovery;
using Gossip.Primitives;
using Xunit;

namespace Gossip.Tests.Discovery.Dns;

public sealed class DnsCacheTests
{
    private readonly DnsCache _cache = new();

    [Fact]
    public void Answer_expires_with_its_shortest_ttl()
    {
        var answer = Answer("a", 30) with { Additional = [new DnsRecord("b", DnsType.A, 20) { Address = IPAddress.Loopback }] };
        _cache.Add(answer, Instant.Zero + TimeSpan.FromSeconds(100));
        Assert.Same(answer, _cache.Find(answer.Question, Instant.Zero + TimeSpan.FromSeconds(119.9)));
        Assert.Null(_cache.Find(answer.Question, Instant.Zero + TimeSpan.FromSeconds(120)));
        Assert.Equal(0, _cache.Count);
    }

    [Fact]
    public void Answer_is_kept_for_at_most_MaxTtl_and_with_ttl_zero_not_at_all()
    {
        _cache.Add(Answer("a", int.MaxValue), Instant.Zero);
        Assert.NotNull(_cache.Find(Answer("a", 1).Question, Instant.Zero + (DnsCache.MaxTtl - TimeSpan.FromSeconds(1))));
        Assert.Null(_cache.Find(Answer("a", 1).Question, Instant.Zero + DnsCache.MaxTtl));
        _cache.Add(Answer("b", 0), Instant.Zero);
        Assert.Null(_cache.Find(Answer("b", 0).Question, Instant.Zero));
    }

    [Theory]
    [InlineData(null, 0)]
    [InlineData(3u, 3)]
    [InlineData(900u, 5)]
    public void Negative_answer_is_cached_for_at_most_five_seconds(uint? said, int seconds) =>
        Assert.Equal(
            TimeSpan.FromSeconds(seconds),
            DnsCache.TtlOf(new DnsResponse(1, new DnsQuestion("a", DnsType.A), DnsCode.NoSuchName, false) { NegativeTtl = said }));

    [Fact]
    public void Full_cache_evicts_the_answer_that_expires_first()
    {
        for (var i = 0; i < DnsCache.Capacity; i++)
        {
            _cache.Add(Answer($"n{i}", (uint)(1000 + i)), Instant.Zero);
        }

        _cache.Add(Answer("new", 1), Instant.Zero);
        Assert.Equal(DnsCache.Capacity, _cache.Count);
        Assert.Null(_cache.Find(Answer("n0", 1).Question, Instant.Zero));
        Assert.NotNull(_cache.Find(Answer("n1", 1).Question, Instant.Zero));
        Assert.NotNull(_cache.Find(Answer("new", 1).Question, Instant.Zero));
    }

    private static DnsResponse Answer(string name, uint ttl) =>
        new(1, new DnsQuestion(name, DnsType.A), DnsCode.NoError, false) { Answers = [new DnsRecord(name, DnsType.A, ttl) { Address = IPAddress.Loopback }] };
}
