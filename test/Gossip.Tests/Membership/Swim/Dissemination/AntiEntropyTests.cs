using Gossip.Primitives;
using Gossip.Runtime;
using Gossip.Swim;
using Gossip.Tests.Wire;
using Gossip.Wire;
using Xunit;

namespace Gossip.Tests.Swim.Dissemination;

/// <summary>View exchanges: two engines compare their views over a stream until both are equal.</summary>
public class AntiEntropyTests
{
    private const long Connection = 3;
    private const int MaxExchanges = 50;

    public static TheoryData<int> Seeds => [1, 2, 3, 4, 5];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void View_exchange_makes_two_different_views_equal(int seed)
    {
        var random = new Random(seed);
        var (a, b) = (EngineHarness.Started('a', 'b'), EngineHarness.Started('b', 'a'));
        foreach (var harness in new[] { a, b })
        {
            for (var i = 0; i < 40; i++)
            {
                MemberState[] states = [MemberState.Alive, MemberState.Leaving, MemberState.Left];
                harness.Hear(
                    's',
                    TestNodes.Says((char)random.Next('c', 'z'), states[random.Next(states.Length)], (ulong)random.Next(3), (ulong)random.Next(1, 3)));
            }

            harness.Do((engine, now) => engine.ChangeMetadata(now, [new(MetadataKind.Tag, $"tag-{seed}", true), new(MetadataKind.User, "k", random.Next())]));
            harness.Take();
        }

        Assert.NotEqual(Text(a), Text(b));
        a.Do((engine, now) => engine.Join(now, TestNodes.Endpoint('b'), 1));
        Exchange(a, b, seed);

        Assert.Equal(Text(a), Text(b));
    }

    [Fact]
    public void Facts_larger_than_a_frame_arrive_in_parts()
    {
        const int keys = 200;
        var options = TestNodes.Options('a') with { MetadataLimits = new MetadataLimits { MaxBytes = 1024 * 1024 } };
        var a = new EngineHarness(options);
        a.Do((engine, now) => engine.Start(now, joining: false));
        var b = new EngineHarness(TestNodes.Options('b') with { MetadataLimits = options.MetadataLimits });
        b.Do((engine, now) => engine.Start(now, joining: true));
        for (var i = 0; i < keys; i++)
        {
            a.Do((engine, now) => engine.ChangeMetadata(now, [new(MetadataKind.User, $"key-{i}", new string('x', 4000))]));
        }

        b.Do((engine, now) => engine.Join(now, TestNodes.Endpoint('a'), 1));
        Exchange(b, a, seed: 0);

        Assert.Equal(keys, b.Member('a').Metadata.User.Count);
    }

    [Fact]
    public void Member_lacks_facts_until_their_last_part_has_arrived()
    {
        var owner = EngineHarness.Started('a');
        var reader = EngineHarness.Started('b');
        var local = owner.Engine.Table.Local;
        var since = default(MetadataPosition);
        owner.Do((engine, now) => engine.ChangeMetadata(now, [new(MetadataKind.User, "first", 1)]));
        var firstPart = TestPacket.Of(local.Instance, (ref WireWriter writer) => MetadataMessage.Write(ref writer, local, ref since));
        owner.Do((engine, now) => engine.ChangeMetadata(now, [new(MetadataKind.User, "last", 2)]));
        reader.Hear('a', local.ToStatement(owner.Now.Time, history: false));

        reader.Receive(new PacketSource(TestNodes.Endpoint('a'), 0), firstPart);
        var partial = ViewBuilder.Snapshot(reader.Member('a'));
        reader.Receive('a', (ref WireWriter writer) => MetadataMessage.Write(ref writer, local, ref since));

        Assert.True(partial.Metadata.ContainsKey("first"));
        Assert.True(partial.LacksMetadata);
        Assert.False(ViewBuilder.Snapshot(reader.Member('a')).LacksMetadata);
    }

    [Fact]
    public void View_exchange_interval_grows_from_short_to_normal_after_a_change()
    {
        var timing = TestNodes.Options('a').Timing;
        var calm = timing.SyncInterval * 10;
        var gaps = Comparisons(calm * 2, now => now == calm).Where(at => at > calm).Prepend(calm).ToList();
        var waits = gaps.Zip(gaps.Skip(1), (before, after) => after - before).ToList();

        var shortest = timing.GossipInterval * SyncSchedule.GapSpacing;
        Assert.InRange(waits[0], shortest / 2, shortest * 1.5);
        Assert.InRange(waits[1], shortest, shortest * 3);
        Assert.InRange(waits[2], shortest * 2, shortest * 6);
        Assert.All(waits[^3..], wait => Assert.InRange(wait, timing.SyncInterval / 2, timing.SyncInterval * 1.5));
    }

    [Fact]
    public void Constant_changes_do_not_cause_unlimited_view_exchanges()
    {
        var timing = TestNodes.Options('a').Timing;
        var intervals = 20;
        var often = Comparisons(timing.SyncInterval * intervals, _ => true).Count;

        // Three times an interval the wait begins anew, at 0.8 s, and doubles: that leaves time for four.
        Assert.InRange(often, intervals * 3, intervals * 3 * 4);
    }

    [Fact]
    public void Bucket_larger_than_a_frame_is_left_out_of_a_view_exchange()
    {
        const int Invented = 6000;
        const char Other = 'c'; // in a bucket of its own
        var context = TestNodes.Context(TestNodes.Options('a') with { MetadataLimits = new MetadataLimits { MaxBytes = 1024 } });
        context.AddAlive(Other);
        for (var i = 1; i <= Invented; i++)
        {
            var id = new NodeId((ulong)i * ViewDigest.MaxBuckets);
            context.Table.SetState(context.Table.TryAdd(new NodeInstance(id, 1), TestNodes.Endpoint('z'), out _)!, MemberState.Alive, Instant.Zero);
        }

        var zeros = new byte[ViewDigest.MaxBuckets * sizeof(ulong)];
        var question = TestPacket.Of(TestNodes.Instance('b'), (ref WireWriter writer) => writer.Bytes(SyncWriter.HashesField, zeros))[PacketHeader.Size..];
        new AntiEntropy(context).OnDigest(question, new PacketSource(TestNodes.Endpoint('b'), Connection), sender: null);

        var answer = TestPacket.Messages(context.Outbox.Bytes(Assert.Single(context.Outbox.Transmits)));
        var versions = Assert.Single(answer);
        Assert.Equal(MessageKind.SyncVersions, versions.Kind);
        Assert.InRange(versions.Body.Length, 1, 1000);
    }

    /// <summary>The times of the view exchanges of a node with one other member, while there can be news each second.</summary>
    private static List<TimeSpan> Comparisons(TimeSpan time, Func<TimeSpan, bool> hasNews)
    {
        var context = TestNodes.Context(TestNodes.Options('a'));
        var member = context.AddAlive('b');
        var antiEntropy = new AntiEntropy(context);
        antiEntropy.Start();
        List<TimeSpan> comparisons = [];
        for (var now = TimeSpan.Zero; now < time; now += TimeSpan.FromMilliseconds(10))
        {
            context.Now = new Moment(Instant.Zero + now, 0);
            if (now.Ticks % TimeSpan.TicksPerSecond == 0 && hasNews(now))
            {
                context.Rumours.SpreadMember(member);
            }

            antiEntropy.OnTick();
            if (context.Outbox.Transmits.Count > 0)
            {
                comparisons.Add(now);
                context.Outbox.Clear();
            }
        }

        return comparisons;
    }

    /// <summary>Exchanges the streams of both nodes until neither sends more. Rumours are left out.</summary>
    private static void Exchange(EngineHarness a, EngineHarness b, int seed)
    {
        for (var i = 0; i < MaxExchanges; i++)
        {
            var (fromA, fromB) = (Streams(a), Streams(b));
            if (fromA.Count == 0 && fromB.Count == 0)
            {
                return;
            }

            fromA.ForEach(packet => b.Receive(new PacketSource(a.Options.Endpoint, Connection), packet.Bytes));
            fromB.ForEach(packet => a.Receive(new PacketSource(b.Options.Endpoint, Connection), packet.Bytes));
        }

        Assert.Fail($"Seed {seed}: the comparison does not end.");
    }

    private static List<SentPacket> Streams(EngineHarness harness) => [.. harness.Take().Where(packet => packet.Path != TransmitPath.Datagram)];

    private static string Text(EngineHarness harness) => string.Join('\n', harness.Engine.Table.All.OrderBy(member => member.Id).Select(member =>
        $"{member.Instance} {(member.State == MemberState.Suspect ? MemberState.Alive : member.State)} {member.Incarnation} "
        + $"{string.Join(',', member.Metadata.Tags)} {string.Join(',', member.Metadata.User.Select(pair => $"{pair.Key}={pair.Value}"))}"));
}
