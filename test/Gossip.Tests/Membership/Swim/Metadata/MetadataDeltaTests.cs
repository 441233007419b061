using Gossip.Swim;
using Gossip.Tests.Performance;
using Xunit;

namespace Gossip.Tests.Swim.Metadata;

public class MetadataDeltaTests
{
    private const string GoldenDelta =
        "0a10" + "00000000000000000000000000000102" + "1003" // owner, generation
        + "190000000000000000" + "210500000000000000" + "290300000000000000" // after, upto, floor
        + "3214" + "0801" + "1203776562" + "190100000000000000" + "2202" + "0802" // tag web = true
        + "320e" + "0802" + "1201" + "6b" + "190500000000000000"; // tombstone of k

    [Fact]
    public void Delta_has_fixed_bytes()
    {
        var owner = new MetadataSet(MetadataLimits.Default);
        owner.Set(MetadataKind.Tag, "web", true, 1);
        owner.Set(MetadataKind.User, "old", 1, 2);
        owner.Remove(MetadataKind.User, "old", 3);
        owner.CollectTombstones(4);
        owner.Set(MetadataKind.User, "k", 1, 4);
        owner.Remove(MetadataKind.User, "k", 5);
        Assert.Equal(GoldenDelta, Convert.ToHexStringLower(MetadataSetDriver.Delta(owner)));

        var replica = new MetadataSet(MetadataLimits.Default);
        Assert.Equal(DeltaOutcome.Applied, MetadataSetDriver.Apply(replica, Convert.FromHexString(GoldenDelta)));
        Assert.Equal(MetadataSetDriver.Content(owner), MetadataSetDriver.Content(replica));
    }

    [Fact]
    public void Relay_forwards_unknown_fields_unchanged()
    {
        var golden = MetadataSetDriver.Edit(after: 0, upto: 9, entries:
        [
            MetadataSetDriver.Entry(77, "kind of the future", 5, [0x08, 0x02]),
            MetadataSetDriver.Entry(2, "value", 6, [0x7a, 0x01, 0x01]),
            [.. MetadataSetDriver.Entry(2, "field", 7, [0x08, 0x02]), 0x78, 0x05],
        ]);
        var relay = new MetadataSet(MetadataLimits.Default);
        Assert.Equal(DeltaOutcome.Applied, MetadataSetDriver.Apply(relay, golden));
        Assert.Equal(golden, MetadataSetDriver.Delta(relay));
        Assert.Equal(["field", "value"], relay.User.Keys);
        Assert.Equal(MetadataValueKind.Unknown, relay.User["value"].Kind);
        Assert.True(relay.User.Get<bool>("field"));
    }

    [Fact]
    public void Malformed_deltas_are_rejected()
    {
        byte[][] malformed =
        [
            [],
            [0xff],
            MetadataSetDriver.Edit(after: 2, upto: 1, []),
            MetadataSetDriver.Edit(after: 0, upto: 4, [MetadataSetDriver.Entry(1, "above", 5, [])]),
            MetadataSetDriver.Edit(after: 5, upto: 9, [MetadataSetDriver.Entry(1, "below", 5, [])]),
            MetadataSetDriver.Edit(after: 0, upto: 9, [MetadataSetDriver.Entry(1, "a", 5, []), MetadataSetDriver.Entry(1, "b", 5, [])]),
            MetadataSetDriver.Edit(after: 0, upto: 9, [MetadataSetDriver.Entry(0, "no kind", 5, [])]),
            MetadataSetDriver.Edit(after: 0, upto: 9, [MetadataSetDriver.Entry(1, "", 5, [])]),
            MetadataSetDriver.Edit(after: 0, upto: 9, [MetadataSetDriver.Entry(1, "no stamp", 0, [])]),
            MetadataSetDriver.Edit(after: 0, upto: 9, [MetadataSetDriver.Entry(1, "bad value", 5, [0x08])]),
            MetadataSetDriver.Edit(after: 0, upto: 9, [[0x12, 0x01, 0xff, .. MetadataSetDriver.Entry(1, "x", 5, [])[4..]]]),
            [.. MetadataSetDriver.Edit(after: 0, upto: 9, []), 0x30, 0x01], // an entry that is a number
            [.. MetadataSetDriver.Edit(after: 0, upto: 9, []), 0x0a, 0x01, 0x01], // a short owner
            MetadataSetDriver.Edit(after: 0, upto: 9, [])[18..], // no owner
        ];
        Assert.All(malformed, bytes => Assert.False(MetadataDelta.TryRead(bytes, out _)));
    }

    [Fact]
    public void Mutated_deltas_neither_throw_nor_exceed_the_limits()
    {
        const int Inputs = 100_000, Seed = 20250601, MaxGrowthPerByte = 64, Slack = 4096; // the runtime itself allocates now and then
        var random = new Random(Seed);
        var limits = new MetadataLimits { MaxKeyBytes = 32, MaxEntries = 4, MaxBytes = 120 };
        var owner = new MetadataSet(MetadataLimits.Default);
        var replica = new MetadataSet(limits);
        var stamp = 0UL;
        var outcomes = new int[5];
        List<byte[]> applied = [];
        for (var i = 0; i < Inputs; i++)
        {
            if (i % 50 == 0)
            {
                replica = new MetadataSet(limits);
                applied.Clear();
            }

            if (i % 5 == 0)
            {
                MetadataSetDriver.Change(owner, random, ref stamp);
            }

            var bytes = Mutate(MetadataSetDriver.Delta(owner, new MetadataPosition(stamp * (ulong)random.Next(3) / 2, owner.Floor), 400), random);
            var before = (replica.Position, replica.Count, replica.SizeInBytes, replica.User);
            var allocated = GC.GetAllocatedBytesForCurrentThread();
            if (!MetadataDelta.TryRead(bytes, out var delta))
            {
                // The runtime may allocate much at once on any thread, but not each time.
                Assert.True(
                    GC.GetAllocatedBytesForCurrentThread() - allocated <= Slack || Allocations.LeastOf(() => MetadataDelta.TryRead(bytes, out _)) == 0,
                    $"Input {i} of seed {Seed} allocated while it was checked.");
                outcomes[^1]++;
                continue;
            }

            var outcome = replica.Apply(delta);
            allocated = GC.GetAllocatedBytesForCurrentThread() - allocated;
            applied.Add(bytes);
            outcomes[(int)outcome]++;
            Assert.True(limits.AllowsReplica(replica.Count, replica.SizeInBytes), $"Input {i} of seed {Seed} broke the limits.");
            var allowed = (MaxGrowthPerByte * (bytes.Length + replica.SizeInBytes)) + Slack;
            Assert.True(allocated <= allowed || MeasureLastInput(limits, applied) <= allowed, $"Input {i} of seed {Seed} took {allocated} bytes.");
            if (outcome == DeltaOutcome.Refused)
            {
                Assert.Equal(before, (replica.Position, replica.Count, replica.SizeInBytes, replica.User));
            }

            _ = replica.Tags.Count + replica.User.Values.Sum(value => value.ToString().Length);
        }

        Assert.All(outcomes, count => Assert.True(count > Inputs / 1000, $"Outcomes {string.Join(' ', outcomes)}: one was hardly exercised."));
    }

    /// <summary>
    /// Replays inputs on a new replica, and gets the bytes that the last one allocates. Unlike those of the runtime, they are the same each time.
    /// </summary>
    private static long MeasureLastInput(MetadataLimits limits, List<byte[]> inputs)
    {
        var replica = new MetadataSet(limits);
        var allocated = 0L;
        foreach (var bytes in inputs)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            Assert.True(MetadataDelta.TryRead(bytes, out var delta));
            replica.Apply(delta);
            allocated = GC.GetAllocatedBytesForCurrentThread() - before;
            _ = (replica.Tags, replica.User); // builds the views, as the first run has
        }

        return allocated;
    }

    private static byte[] Mutate(byte[] bytes, Random random)
    {
        if (random.Next(20) == 0)
        {
            var noise = new byte[random.Next(100)];
            random.NextBytes(noise);
            return noise;
        }

        for (var i = random.Next(4); i > 0; i--)
        {
            var at = random.Next(bytes.Length);
            switch (random.Next(4))
            {
                case 0:
                    bytes[at] = (byte)random.Next(256);
                    break;
                case 1:
                    bytes[at] ^= (byte)(1 << random.Next(8));
                    break;
                case 2 when random.Next(4) == 0 && at > 0:
                    bytes = bytes[..at];
                    break;
                case 3 when random.Next(4) == 0:
                    bytes = [.. bytes[..at], .. bytes[random.Next(bytes.Length)..]];
                    break;
            }
        }

        return bytes;
    }
}
