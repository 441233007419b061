using System.Text;
using Gossip.Discovery;
using Gossip.Tests.Discovery.Dns;
using Xunit;

namespace Gossip.Tests.Hostile;

/// <summary>Fuzzes the parsers of DNS answers and settings.</summary>
[Long(IsPatient = true, IsSampled = true)]
public sealed class DnsParserFuzzTests
{
    private static readonly byte[] Query = DnsBytes.Query(7, "_gossip._tcp.example", DnsBytes.Srv);

    /// <summary>A record is at least 12 bytes, and may be two names of 255 characters and their record.</summary>
    private const int FixedBound = 4096;
    private const int BoundPerByte = 128;

    [Fact]
    public void Answer_parser_reads_or_refuses_any_bytes()
    {
        byte[][] golden =
        [
            Query,
            DnsBytes.Reply(Query, code: 3, authorities: [DnsBytes.StartOfAuthority("example", 300, 20)]),
            DnsBytes.Reply(Query, isCut: true),
            DnsBytes.Reply(
                Query,
                answers:
                [
                    DnsBytes.Alias("_gossip._tcp.example", "other.example"),
                    DnsBytes.Service("other.example", 1, 2, 3, "n.example"),
                    DnsBytes.Record(DnsBytes.Question, DnsBytes.Txt, 1, [1, 2, 3]),
                ],
                additional: [DnsBytes.Address("n.example", "10.0.0.1"), DnsBytes.Address("n.example", "2001:db8::1")]),
            DnsBytes.Reply(
                Query,
                answers: [.. Enumerable.Repeat(DnsBytes.Record(DnsBytes.Question, DnsBytes.Srv, 1, [0, 1, 0, 2, 0, 3, .. DnsBytes.Question]), 20)]),
        ];
        Fuzz.Run("dns answer", golden, FixedBound, BoundPerByte, static input =>
        {
            if (DnsFormat.TryReadResponse(input, out var response))
            {
                Assert.InRange(response.Question.Name.Length, 0, DnsName.MaxSize);
                Assert.All(response.Answers, record => Assert.True(record.Address is not null ^ record.Target is not null));
                _ = DnsAnswer.FromResponse(response);
            }
        });
    }

    [Fact]
    public void Settings_parser_accepts_any_text()
    {
        string[] golden =
        [
            "nameserver 10.0.0.1\nnameserver ::1\nsearch a.example b.example\noptions ndots:5 timeout:1 attempts:3",
            "domain x\n# y\n;z\nnameserver",
            "options ndots:99999999999",
        ];
        Fuzz.Run("resolv.conf", [.. golden.Select(Encoding.UTF8.GetBytes)], FixedBound, 256, static input =>
        {
            var settings = DnsSettings.Parse(Encoding.UTF8.GetString(input));
            Assert.InRange(settings.Servers.Count, 1, 3);
            Assert.InRange(settings.Attempts, 1, 5);
            Assert.True(settings.Timeout > TimeSpan.Zero);
        });
    }
}
