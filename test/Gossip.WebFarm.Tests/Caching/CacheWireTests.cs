using Gossip.Caching;
using Gossip.Tests;
using Xunit;

namespace Gossip.WebFarm.Tests.Caching;

public sealed class CacheWireTests
{
    /// <summary>Field 99 with the number 1.</summary>
    private const string Unknown = "980601";

    [Fact]
    public void Request_keeps_its_bytes_and_may_get_more_fields()
    {
        const string Bytes = "0803" + "110700000000000000" + "1A13" + "0A026400" + "120109" + "1A040A024F00" + "200528063007";
        var item = new CacheItem("d", new byte[] { 9 }) { Tags = ["O"], Stamp = 5, Lifetime = new(6), Sliding = new(7) };

        Assert.Equal(Bytes, Convert.ToHexString(CacheWire.Encode(new CacheRequest(Operation.Write, TableId: 7, [item])).Encoded.Span));
        Assert.True(CacheRequest.TryRead(Convert.FromHexString(Bytes + Unknown), out var read));
        Assert.Equal(Bytes, Convert.ToHexString(CacheWire.Encode(read).Encoded.Span));
    }

    [Fact]
    public void Status_keeps_its_bytes_and_may_get_more_fields()
    {
        const string Bytes = "0801" + "110200000000000000" + "180320042801" + "310600000000000000" + "4008580B6001800102880111";
        var status = new NodeStatus
        {
            Application = 1,
            MemberId = 2,
            Sent = new(3),
            Echo = new(4),
            Grants = true,
            TableId = 6,
            Promised = 8,
            Suspects = 11,
            HasLease = true,
            Copies = 2,
            Weight = 17,
        };

        Assert.Equal(Bytes, Convert.ToHexString(CacheWire.Encode(status).Encoded.Span));
        Assert.True(NodeStatus.TryRead(Convert.FromHexString(Bytes + Unknown), out var read) && read == status);
    }

    [Fact]
    [Slow]
    public void Mutated_statuses_are_refused_or_taken_without_an_exception()
    {
        var (random, refused) = (new Random(1), 0);
        for (var run = 0; run < 300; run++)
        {
            var memberships = Enumerable.Range(1, 3)
                .Select(static i => new CacheMembership(new(new NodeId((UInt128)i), 1), application: 0, copies: 2))
                .ToList();
            var mail = new Queue<(NodeInstance From, NodeInstance To, NodeStatus Status)>();
            for (var heartbeat = 0; heartbeat < 8; heartbeat++)
            {
                var now = TimeSpan.FromMinutes(1) + (heartbeat * CacheTiming.Heartbeat);
                memberships.ForEach(membership => Step(membership, () =>
                {
                    membership.OnClusterView(
                        memberships.Except([membership]).Select(static other => other.Self), static _ => GossipPresence.Running, isAlone: false);
                    membership.OnHeartbeat(writes: 0);
                }));
                for (var count = 0; count < 200 && mail.TryDequeue(out var letter); count++)
                {
                    var (bytes, to) = (CacheWire.Encode(letter.Status).Encoded.ToArray(), memberships.Find(membership => membership.Self == letter.To));
                    bytes[random.Next(Math.Min(bytes.Length, 250))] ^= (byte)(random.Next(20) == 0 ? random.Next(256) : 0);
                    if (!NodeStatus.TryRead(bytes, out var status))
                    {
                        refused++;
                    }
                    else if (to is not null)
                    {
                        Step(to, () => to.OnStatus(letter.From, status));
                    }
                }

                void Step(CacheMembership membership, Action change)
                {
                    membership.Begin(now);
                    change();
                    membership.End().ForEach(sent => mail.Enqueue((membership.Self, sent.To, sent.Status)));
                }
            }
        }

        Assert.NotEqual(0, refused);
    }
}
