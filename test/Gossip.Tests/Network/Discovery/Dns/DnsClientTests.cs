using System.Net;
using Gossip.Discovery;
using Gossip.Tests.Messaging;
using Gossip.Tests.Transport;
using Gossip.Transport;
using Xunit;

namespace Gossip.Tests.Discovery.Dns;

/// <summary>Tests the DNS client against servers that answer correctly, wrongly, late or never.</summary>
[Real]
public sealed class DnsClientTests
{
    private const string Service = "_gossip._tcp.example";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Service_lookup_returns_targets_by_priority_and_asks_each_time()
    {
        await using var server = new FakeDns((query, _) => [DnsBytes.Reply(
            query,
            answers: [DnsBytes.Service(Service, 10, 0, 7002, "two.example", ttl: 30), DnsBytes.Service(Service, 0, 0, 7001, "one.example", ttl: 30)],
            additional:
            [
                DnsBytes.Address("one.example", "10.0.0.1"),
                DnsBytes.Address("one.example", "2001:db8::1"),
                DnsBytes.Address("three.example", "10.0.0.3"),
            ])]);
        var clock = new TestClock();
        var client = Client(clock, server);

        for (var i = 0; i < 3; i++)
        {
            var targets = await client.FindServiceAsync(Service, Token).InTime();
            Assert.Equal(["one.example:7001 10.0.0.1 2001:db8::1", "two.example:7002 "], targets.Select(Text));
        }

        Assert.Equal(Enumerable.Repeat((Service, DnsBytes.Srv, false), 3), server.Asked.Select(asked => (asked.Name, asked.Type, asked.OverTcp)));
    }

    [Fact]
    public async Task Truncated_answer_is_fetched_over_tcp()
    {
        await using var server = new FakeDns((query, overTcp) =>
            [
                overTcp
                    ? DnsBytes.Reply(query, answers: [.. Enumerable.Range(1, 500).Select(i => DnsBytes.Service(Service, 0, 1, i, $"n{i}.example"))])
                    : DnsBytes.Reply(query, isCut: true),
            ]);
        var targets = await Client(TimeProvider.System, server).FindServiceAsync(Service, Token).InTime();
        Assert.Equal(Enumerable.Range(1, 500), targets.Select(target => (int)target.Port).Order());
        Assert.Equal([false, true], server.Asked.Select(asked => asked.OverTcp));
    }

    [Theory]
    [InlineData("an empty datagram")]
    [InlineData("the query")]
    [InlineData("another id")]
    [InlineData("another name")]
    public async Task Forged_reply_is_not_believed_and_costs_one_query(string forgery)
    {
        var queries = 0;
        await using var server = new FakeDns((query, _) =>
        {
            var lie = DnsBytes.Service(Service, 0, 0, 666, "evil.example");
            var answer = DnsBytes.Reply(query, answers: [DnsBytes.Service(Service, 0, 0, 7001, "one.example")]);
            byte[] forged = forgery switch
            {
                "the query" => query,
                "another id" => DnsBytes.Reply([(byte)(query[0] ^ 1), .. query[1..]], answers: [lie]),
                "another name" => DnsBytes.Reply([.. query[..2], .. DnsBytes.Query(0, "other.example", DnsBytes.Srv)[2..]], answers: [lie]),
                _ => [],
            };
            return ++queries == 1 ? [forged, answer] : [answer];
        });
        Assert.Equal("one.example", (await Client(TimeProvider.System, server).FindServiceAsync(Service, Token).InTime()).Single().Host);
    }

    [Fact]
    public async Task Datagram_of_any_size_gives_all_addresses_or_an_error()
    {
        const string Host = "nodes.example";
        var count = 0;
        await using var server = new FakeDns((query, _) => [DnsBytes.Reply(query, answers: DnsBytes.Asked(query).Type == DnsBytes.A
            ? [.. Enumerable.Range(1, count).Select(i => DnsBytes.Record(DnsBytes.Question, DnsBytes.A, 60, [10, 0, 0, (byte)i]))]
            : [DnsBytes.Address(Host, "2001:db8::1")])]);

        for (count = 1; count <= 60; count++)
        {
            var finding = Client(TimeProvider.System, server).FindHostAsync(Host, Token).InTime();
            if (await Record.ExceptionAsync(() => finding) is not { } error)
            {
                Assert.Equal(count + 1, (await finding).Length);
                continue;
            }

            Assert.InRange(count, 31, 60);
            Assert.False(Assert.IsType<LookupException>(error).IsDenial);
            Assert.Contains("above 512 bytes", error.Message, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task Answer_that_is_truncated_over_tcp_too_is_not_used()
    {
        await using var server = new FakeDns(
            (query, _) => [DnsBytes.Reply(query, isCut: true, answers: [DnsBytes.Service(Service, 0, 0, 7001, "one.example")])]);

        var error = await Assert.ThrowsAsync<LookupException>(() => Client(TimeProvider.System, server).FindServiceAsync(Service, Token).InTime());

        Assert.False(error.IsDenial);
    }

    [Fact]
    public async Task Silent_server_is_skipped_and_source_ports_vary()
    {
        await using var silent = new FakeDns((_, _) => []);
        await using var server = new FakeDns((query, _) => [DnsBytes.Reply(query, answers: [DnsBytes.Service(Service, 0, 0, 7001, "one.example", ttl: 0)])]);
        var clock = new TestClock();
        var client = Client(clock, silent, server);
        for (var i = 1; i <= 4; i++)
        {
            var finding = client.FindServiceAsync(Service, Token);
            await Awaiting.UntilAsync(() => silent.Asked.Count == i);
            clock.AdvanceToNext();
            Assert.Single(await finding.InTime());
        }

        Assert.True(silent.Asked.Select(asked => asked.Port).Distinct().Count() > 1);
    }

    [Fact]
    public async Task Lookup_without_any_reply_fails_and_ends_the_search()
    {
        await using var silent = new FakeDns((_, _) => []);
        var clock = new TestClock();
        var client = new DnsClient(() => new DnsSettings { Servers = [silent.Endpoint], SearchDomains = ["x", "y"], Attempts = 2 }, clock, 1);
        var finding = client.FindServiceAsync("short", Token);
        for (var i = 1; i <= 2; i++)
        {
            await Awaiting.UntilAsync(() => silent.Asked.Count == i);
            clock.AdvanceToNext();
        }

        var error = await Assert.ThrowsAsync<LookupException>(() => finding.InTime());
        Assert.Contains($"{silent.Endpoint}: it did not answer in time", error.Message, StringComparison.Ordinal);
        Assert.Equal(2, silent.Asked.Count);
    }

    [Theory]
    [InlineData(3, "no such name")]
    [InlineData(0, "has no SRV record")]
    [InlineData(5, "Refused")]
    public async Task Lookup_error_names_the_reply_of_the_server(int code, string words)
    {
        await using var server = new FakeDns((query, _) => [DnsBytes.Reply(query, code)]);
        var error = await Assert.ThrowsAsync<LookupException>(() => Client(TimeProvider.System, server).FindServiceAsync("gossip.example", Token).InTime());
        Assert.Contains(words, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Aliases_across_answers_and_search_domains_are_followed()
    {
        await using var server = new FakeDns((query, _) => [DnsBytes.Asked(query) switch
        {
            ("short.x", _) => DnsBytes.Reply(query, code: 3),
            ("short.y", _) => DnsBytes.Reply(query, answers: [DnsBytes.Alias("short.y", "middle.example")]),
            ("middle.example", _) =>
                DnsBytes.Reply(query, answers: [DnsBytes.Alias("middle.example", "end.example"), DnsBytes.Service("end.example", 0, 0, 7001, "one.example")]),
            _ => DnsBytes.Reply(query, code: 2),
        }]);
        var client = new DnsClient(() => new DnsSettings { Servers = [server.Endpoint], SearchDomains = ["x", "y"] }, TimeProvider.System, 1);
        Assert.Equal("one.example", (await client.FindServiceAsync("short", Token).InTime()).Single().Host);
        Assert.Equal(["short.x", "short.y", "middle.example"], server.Asked.Where(asked => asked.Type == DnsBytes.Srv).Select(asked => asked.Name));
    }

    [Fact]
    public async Task Endless_alias_chain_fails()
    {
        await using var server = new FakeDns(
            (query, _) => [DnsBytes.Reply(query, answers: [DnsBytes.Alias(DnsBytes.Asked(query).Name, "x" + DnsBytes.Asked(query).Name)])]);
        var error = await Assert.ThrowsAsync<LookupException>(() => Client(TimeProvider.System, server).FindServiceAsync("a.example", Token).InTime());
        Assert.Contains("alias", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Host_lookup_succeeds_with_one_or_both_address_families()
    {
        await using var server = new FakeDns((query, _) => [DnsBytes.Asked(query) switch
        {
            ("both.example", DnsBytes.A) =>
                DnsBytes.Reply(query, answers: [DnsBytes.Address("both.example", "10.0.0.1"), DnsBytes.Address("both.example", "10.0.0.2")]),
            ("both.example", _) => DnsBytes.Reply(query, answers: [DnsBytes.Address("both.example", "2001:db8::1")]),
            ("six.example", DnsBytes.Aaaa) => DnsBytes.Reply(query, answers: [DnsBytes.Address("six.example", "2001:db8::6")]),
            _ => DnsBytes.Reply(query),
        }]);
        var client = Client(TimeProvider.System, server);
        Assert.Equal(["10.0.0.1", "10.0.0.2", "2001:db8::1"], (await client.FindHostAsync("both.example", Token).InTime()).Select(ip => ip.ToString()));
        Assert.Equal(["2001:db8::6"], (await client.FindHostAsync("six.example", Token).InTime()).Select(ip => ip.ToString()));
        await Assert.ThrowsAsync<LookupException>(() => client.FindHostAsync("none.example", Token).InTime());
    }

    [Fact]
    public async Task Lookup_fails_at_a_closed_port_and_can_be_cancelled()
    {
        IPEndPoint closed;
        await using (var gone = new FakeDns((_, _) => []))
        {
            closed = gone.Endpoint;
        }

        var client = new DnsClient(() => new DnsSettings { Servers = [closed], Attempts = 1 }, TimeProvider.System, 1);
        await Assert.ThrowsAsync<LookupException>(() => client.FindServiceAsync(Service, Token).InTime());

        await using var silent = new FakeDns((_, _) => []);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Token);
        var finding = Client(new TestClock(), silent).FindServiceAsync(Service, stop.Token);
        await Awaiting.UntilAsync(() => !silent.Asked.IsEmpty);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => finding.InTime());
    }

    private static string Text(SrvTarget target) => $"{target.Host}:{target.Port} {string.Join(' ', target.Addresses)}";

    private static DnsClient Client(TimeProvider time, params FakeDns[] servers) =>
        new(() => new DnsSettings { Servers = [.. servers.Select(server => server.Endpoint)] }, time, 1);
}
