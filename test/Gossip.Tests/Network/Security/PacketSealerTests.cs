using Gossip.Security;
using Gossip.Tests.Wire;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Security;

public class PacketSealerTests
{
    private static readonly NodeInstance A = GoldenPackets.A;
    private static readonly NodeInstance B = GoldenPackets.B;

    [Theory]
    [InlineData((int)SealPath.Datagram, 0)]
    [InlineData((int)SealPath.Datagram, 1336)]
    [InlineData((int)SealPath.Stream, 1)]
    [InlineData((int)SealPath.Stream, 1_000_000)]
    public void Sealed_packet_opens_to_the_original_bytes(int path, int size)
    {
        using var bench = new SealBench((SealPath)path);
        var plain = SealBench.Packet(A, size);

        Assert.Equal(DecryptResult.Opened, bench.Open(bench.Seal(plain), out var opened));
        Assert.Equal(plain, opened);
    }

    [Fact]
    public void Shrunk_session_refuses_replays_and_opens_new_packets()
    {
        using var bench = new SealBench(SealPath.Stream);
        List<byte[]> recorded = [];
        bench.Open(bench.Seal(SealBench.Packet(B)));
        for (var visit = 0; visit < 3; visit++)
        {
            recorded.Add(bench.Seal(SealBench.Packet(A)));
            Assert.Equal(DecryptResult.Opened, bench.Open(recorded[^1]));
            Assert.All(recorded, packet => Assert.Equal(DecryptResult.Replay, bench.Open(packet)));

            bench.Opener.Shrink(new HashSet<NodeInstance> { A });

            Assert.Equal(1, bench.Opener.CipherCount);
            Assert.All(recorded, packet => Assert.Equal(DecryptResult.Replay, bench.Open(packet)));
            Assert.Equal(1, bench.Opener.WindowCount);
        }
    }

    [Fact]
    public void Packet_with_a_changed_bit_does_not_open()
    {
        using var bench = new SealBench(SealPath.Datagram);
        var packet = bench.Seal(SealBench.Packet(A, 20));
        for (var bit = 0; bit < packet.Length * 8; bit++)
        {
            var changed = (byte[])packet.Clone();
            changed[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.NotEqual(DecryptResult.Opened, bench.Open(changed));
        }

        Assert.Equal(0, bench.Opener.SessionCount);
        Assert.Equal(DecryptResult.Opened, bench.Open(packet));
    }

    [Fact]
    public void Packet_with_a_changed_bit_from_a_known_sender_does_not_open()
    {
        using var bench = new SealBench(SealPath.Datagram);
        Assert.Equal(DecryptResult.Opened, bench.Open(bench.Seal(SealBench.Packet(A))));
        var packet = bench.Seal(SealBench.Packet(A, 20));
        for (var bit = 0; bit < packet.Length * 8; bit++)
        {
            var changed = (byte[])packet.Clone();
            changed[bit / 8] ^= (byte)(1 << (bit % 8));
            Assert.NotEqual(DecryptResult.Opened, bench.Open(changed));
        }

        Assert.Equal(DecryptResult.Opened, bench.Open(packet));
    }

    [Fact]
    public void Truncated_packet_does_not_open()
    {
        using var bench = new SealBench(SealPath.Datagram);
        var packet = bench.Seal(SealBench.Packet(A, 20));
        for (var size = 0; size < packet.Length; size++)
        {
            Assert.NotEqual(DecryptResult.Opened, bench.Open(packet[..size]));
        }
    }

    [Fact]
    public void Refused_packet_gets_the_verdict_of_its_cause()
    {
        using var bench = new SealBench(SealPath.Datagram);
        Assert.Equal(DecryptResult.Unsealed, bench.Open(SealBench.Packet(A)));
        Assert.Equal(DecryptResult.UnknownKey, bench.Open(bench.Seal(SealBench.Packet(A), SealBench.OtherKey)));

        // Another key that pretends to be the known one.
        var packet = bench.Seal(SealBench.Packet(A), SealBench.OtherKey);
        PacketHeader.WriteKeyId(packet, RingKey.Parse(SealBench.Key).Id);
        Assert.Equal(DecryptResult.BadTag, bench.Open(packet));
    }

    [Fact]
    public void Packet_of_another_cluster_with_an_equal_hash_does_not_open()
    {
        // The bench writes the same hash into every header, so the two clusters differ only in their names.
        using var stranger = new SealBench(SealPath.Datagram, cluster: "others");
        using var bench = new SealBench(SealPath.Datagram);
        Assert.Equal(DecryptResult.BadTag, bench.Open(stranger.Seal(SealBench.Packet(A))));
    }

    [Fact]
    public void Associated_data_contains_the_cluster_and_service_names()
    {
        var packet = SealBench.Packet(A);
        var here = new SealScope("orders", "eu");
        var there = new SealScope("ordersx", "eu");
        Span<byte> one = new byte[here.AssociatedDataSize];
        Span<byte> other = new byte[there.AssociatedDataSize];
        here.WriteAssociatedData(packet, one);
        there.WriteAssociatedData(packet, other);

        Assert.False(one.SequenceEqual(other));
        Assert.True(one[..PacketHeader.Size].SequenceEqual(packet.AsSpan(0, PacketHeader.Size)));
        Assert.Equal("orders\0eu"u8.ToArray(), one[PacketHeader.Size..].ToArray());
    }

    [Fact]
    public void Sealed_datagram_does_not_open_on_a_stream()
    {
        using var datagrams = new SealBench(SealPath.Datagram);
        using var streams = new SealBench(SealPath.Stream);
        Assert.Equal(DecryptResult.BadTag, streams.Open(datagrams.Seal(SealBench.Packet(A))));
    }

    [Theory]
    [InlineData((int)SealPath.Datagram)]
    [InlineData((int)SealPath.Stream)]
    public void Packet_opens_exactly_once_in_any_order(int path)
    {
        using var bench = new SealBench((SealPath)path);
        byte[][] packets = [.. Enumerable.Range(0, 1000).Select(_ => bench.Seal(SealBench.Packet(A)))];
        new Random(1).Shuffle(packets);

        Assert.All(packets, packet => Assert.Equal(DecryptResult.Opened, bench.Open(packet)));
        Assert.All(packets, packet => Assert.Equal(DecryptResult.Replay, bench.Open(packet)));
    }

    [Fact]
    public void Packet_older_than_the_replay_window_is_refused()
    {
        using var bench = new SealBench(SealPath.Datagram);
        var old = bench.Seal(SealBench.Packet(A));
        for (var i = 0; i < 1023; i++)
        {
            bench.Seal(SealBench.Packet(A)); // to others
        }

        Assert.Equal(DecryptResult.Opened, bench.Open(bench.Seal(SealBench.Packet(A))));
        Assert.Equal(DecryptResult.Replay, bench.Open(old));
    }

    [Fact]
    public void Forged_packet_does_not_move_the_replay_window()
    {
        using var bench = new SealBench(SealPath.Datagram);
        Assert.Equal(DecryptResult.Opened, bench.Open(bench.Seal(SealBench.Packet(A))));
        var next = bench.Seal(SealBench.Packet(A));
        var forged = (byte[])next.Clone();
        forged.AsSpan(PacketHeader.Size + SealFormat.BootNumberSize, sizeof(ulong)).Fill(0xFF);

        Assert.Equal(DecryptResult.BadTag, bench.Open(forged));
        Assert.Equal(DecryptResult.Opened, bench.Open(next));
    }

    [Fact]
    public void Key_that_is_added_again_keeps_its_replay_window()
    {
        using var bench = new SealBench(SealPath.Stream);
        var packet = bench.Seal(SealBench.Packet(A));
        Assert.Equal(DecryptResult.Opened, bench.Open(packet));
        Assert.Equal(DecryptResult.UnknownKey, bench.Open(packet, SealBench.Ring(SealBench.OtherKey)));
        Assert.Equal(DecryptResult.Replay, bench.Open(packet, SealBench.Ring(SealBench.OtherKey, SealBench.Key)));
    }

    [Fact]
    public void Removed_key_frees_its_ciphers_at_the_next_packet()
    {
        using var bench = new SealBench(SealPath.Datagram);
        var both = SealBench.Ring(SealBench.Key, SealBench.OtherKey);
        Assert.Equal(DecryptResult.Opened, bench.Open(bench.Seal(SealBench.Packet(A)), both));
        Assert.Equal(DecryptResult.Opened, bench.Open(bench.Seal(SealBench.Packet(B)), both));
        Assert.Equal(DecryptResult.Opened, bench.Open(bench.Seal(SealBench.Packet(A), SealBench.OtherKey), both));
        Assert.Equal(3, bench.Opener.CipherCount);

        var one = SealBench.Ring(SealBench.OtherKey);
        Assert.Equal(DecryptResult.UnknownKey, bench.Open(bench.Seal(SealBench.Packet(B)), one));
        Assert.Equal(1, bench.Opener.CipherCount);
        Assert.Equal(3, bench.Opener.SessionCount);

        Assert.Equal(DecryptResult.Opened, bench.Open(bench.Seal(SealBench.Packet(B)), both));
        Assert.Equal(2, bench.Opener.CipherCount);
    }

    [Fact]
    public void Nonce_never_repeats_across_keys_and_generations()
    {
        using var bench = new SealBench(SealPath.Stream);
        var next = A with { Generation = A.Generation + 1 };
        byte[][] packets =
        [
            bench.Seal(SealBench.Packet(A)),
            bench.Seal(SealBench.Packet(A), SealBench.OtherKey),
            bench.Seal(SealBench.Packet(next)),
            bench.Seal(SealBench.Packet(A)),
        ];

        Assert.Equal([1UL, 2UL, 3UL, 4UL], packets.Select(packet => SealFormat.Counter(packet)));
        var ring = SealBench.Ring(SealBench.Key, SealBench.OtherKey);
        Assert.All(packets, packet => Assert.Equal(DecryptResult.Opened, bench.Open(packet, ring)));
    }

    [Fact]
    [Long(IsPatient = true)]
    public void Forged_packets_create_and_evict_no_sessions()
    {
        using var bench = new SealBench(SealPath.Datagram, capacity: 2);
        Assert.Equal(DecryptResult.Opened, bench.Open(bench.Seal(SealBench.Packet(A))));
        Assert.Equal(DecryptResult.Opened, bench.Open(bench.Seal(SealBench.Packet(B))));
        var seen = bench.Seal(SealBench.Packet(A));
        Assert.Equal(DecryptResult.Opened, bench.Open(seen));

        var random = new Random(2);
        var ring = SealBench.Ring(SealBench.Key);
        var buffer = new byte[200];
        var packet = SealBench.Packet(A, 64);
        var keyId = RingKey.Parse(SealBench.Key).Id;
        for (var i = 0; i < 100_000; i++)
        {
            random.NextBytes(packet.AsSpan(i % 2 == 0 ? 12 : PacketHeader.Size)); // as strangers, and in the name of a member
            PacketHeader.WriteKeyId(packet, keyId);
            Assert.True(PacketHeader.TryRead(packet, out var header));
            Assert.Equal(DecryptResult.BadTag, bench.Opener.Open(ring, header, packet, buffer));
        }

        Assert.Equal(2, bench.Opener.SessionCount);
        Assert.Equal(DecryptResult.Replay, bench.Open(seen));
    }

    [Fact]
    public void Full_session_table_evicts_the_least_recently_used()
    {
        using var bench = new SealBench(SealPath.Datagram, capacity: 3);
        NodeInstance Life(int number) => A with { Generation = (ulong)number };
        var first = bench.Seal(SealBench.Packet(Life(1)));
        Assert.Equal(DecryptResult.Opened, bench.Open(first));
        for (var number = 2; number <= 20; number++)
        {
            Assert.Equal(DecryptResult.Opened, bench.Open(bench.Seal(SealBench.Packet(Life(number)))));
            Assert.Equal(DecryptResult.Replay, bench.Open(first)); // which counts as use
            Assert.InRange(bench.Opener.SessionCount, 1, 3);
        }
    }

    [Fact]
    public void Old_generations_do_not_evict_the_session_of_a_live_member()
    {
        const int Restarts = 200;
        using var bench = new SealBench(SealPath.Datagram, capacity: SealCapacity.For(maxMembers: 2).Datagram);
        var seen = bench.Seal(SealBench.Packet(A));
        Assert.Equal(DecryptResult.Opened, bench.Open(seen));
        for (var life = 1; life <= Restarts; life++)
        {
            Assert.Equal(DecryptResult.Opened, bench.Open(bench.Seal(SealBench.Packet(B with { Generation = (ulong)life }))));
        }

        Assert.Equal(DecryptResult.Replay, bench.Open(seen));
    }

    [Fact]
    public async Task Packets_opened_by_many_threads_open_exactly_once()
    {
        using var bench = new SealBench(SealPath.Stream);
        byte[][] packets = [.. Enumerable.Range(0, 2000).Select(_ => bench.Seal(SealBench.Packet(A)))];
        var opened = 0;
        await Parallel.ForEachAsync(packets.Concat(packets), TestContext.Current.CancellationToken, (packet, _) =>
        {
            if (bench.Open(packet) == DecryptResult.Opened)
            {
                Interlocked.Increment(ref opened);
            }

            return ValueTask.CompletedTask;
        });

        Assert.Equal(packets.Length, opened);
        Assert.Equal(1, bench.Opener.SessionCount);
    }
}
