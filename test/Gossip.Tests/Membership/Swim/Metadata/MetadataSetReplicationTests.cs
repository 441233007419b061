using FsCheck;
using FsCheck.Fluent;
using Gossip.Swim;
using Xunit;

namespace Gossip.Tests.Swim.Metadata;

public class MetadataSetReplicationTests
{
    private const int Rounds = 120;
    private const int Header = MetadataDelta.MaxHeaderSize;

    // Each run is driven by one seed, which a failure names. The default generator would stay near zero and repeat itself.
    private static readonly Arbitrary<int> Seeds = Gen.Choose(0, int.MaxValue).ToArbitrary();
    private static readonly int ManyRuns = LongAttribute.Size(sample: 40, whole: 1_000);

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    public void Replicas_converge_and_deleted_facts_stay_deleted() => Prop.ForAll(Seeds, seed =>
    {
        var random = new Random(seed);
        var owner = new MetadataSet(MetadataLimits.Default);
        var replicas = Enumerable.Range(0, 3).Select(_ => new Observed()).ToArray();
        var network = new List<byte[]>();
        var stamp = 0UL;
        for (var round = 0; round < Rounds; round++)
        {
            MetadataSetDriver.Change(owner, random, ref stamp);

            // Any replica sends its facts to any other, in parts of any size. Each delta may arrive late, twice or never.
            var source = random.Next(2) == 0 ? owner : replicas[random.Next(replicas.Length)].Set;
            var reader = replicas[random.Next(replicas.Length)].Set;
            var since = random.Next(6) switch
            {
                0 => default,
                1 => reader.Position with { Floor = 0 },
                2 => source.Position,
                3 => new MetadataPosition(stamp / 2, stamp / 3),
                _ => reader.Position,
            };
            DeltaWritten written;
            do
            {
                network.Add(MetadataSetDriver.Delta(source, ref since, out written, random.Next(Header, Header + 200)));
            }
            while (written == DeltaWritten.Partial && random.Next(4) != 0);

            for (var i = random.Next(5); i > 0 && network.Count > 0; i--)
            {
                var index = random.Next(network.Count);
                replicas[random.Next(replicas.Length)].Apply(network[index]);
                if (random.Next(3) != 0)
                {
                    network.RemoveAt(index);
                }
            }

            if (random.Next(10) == 0)
            {
                var raised = replicas[random.Next(replicas.Length)].Set;
                raised.RaiseFloor(replicas[random.Next(replicas.Length)].Set.Floor);
            }
        }

        foreach (var replica in replicas)
        {
            PullUntilEqual(owner, replica, random);
            network.ForEach(bytes => replica.Apply(bytes));
            PullUntilEqual(owner, replica, random);
            Assert.Equal(MetadataSetDriver.Content(owner), MetadataSetDriver.Content(replica.Set));
        }
    }).CheckSeeded(ManyRuns);

    [Fact]
    [Long(IsPatient = true, IsSampled = true)]
    public void Snapshot_in_parts_completes_despite_changes_in_between() => Prop.ForAll(Seeds, seed =>
    {
        var random = new Random(seed);
        var owner = new MetadataSet(MetadataLimits.Default);
        var replica = new Observed();
        var stamp = 0UL;
        for (var i = 0; i < 30; i++)
        {
            MetadataSetDriver.Change(owner, random, ref stamp);
        }

        for (var i = 0; i < 40; i++)
        {
            var since = replica.Set.Position;
            replica.Apply(MetadataSetDriver.Delta(owner, ref since, out var written, Header + 100));
            Assert.True(written == DeltaWritten.Advert || since == replica.Set.Position);
            MetadataSetDriver.Change(owner, random, ref stamp);
        }

        PullUntilEqual(owner, replica, random);
        Assert.Equal(MetadataSetDriver.Content(owner), MetadataSetDriver.Content(replica.Set));
    }).CheckSeeded(ManyRuns);

    [Fact]
    public void Replica_writes_the_same_delta_as_its_owner()
    {
        var owner = Filled();
        var relay = new MetadataSet(MetadataLimits.Default);
        Assert.Equal(DeltaOutcome.Applied, MetadataSetDriver.Apply(relay, MetadataSetDriver.Delta(owner)));
        Assert.Equal(MetadataSetDriver.Content(owner), MetadataSetDriver.Content(relay));
    }

    [Fact]
    public void A_delta_applies_once()
    {
        var owner = Filled();
        var replica = new MetadataSet(MetadataLimits.Default);
        var delta = MetadataSetDriver.Delta(owner);
        Assert.Equal(DeltaOutcome.Applied, MetadataSetDriver.Apply(replica, delta));
        var tags = replica.Tags;
        var metadata = replica.User;
        Assert.Equal(DeltaOutcome.Ignored, MetadataSetDriver.Apply(replica, delta));
        Assert.Same(tags, replica.Tags);
        Assert.Same(metadata, replica.User);
    }

    [Fact]
    public void Facts_after_a_gap_are_visible_while_the_gap_stays_open()
    {
        var owner = new MetadataSet(MetadataLimits.Default);
        owner.Set(MetadataKind.User, "a", 1, 10);
        owner.Set(MetadataKind.User, "b", 2, 20);
        var replica = new MetadataSet(MetadataLimits.Default);
        var late = MetadataSetDriver.Delta(owner, new MetadataPosition(10, 0));
        Assert.Equal(DeltaOutcome.Gap, MetadataSetDriver.Apply(replica, late));
        Assert.Equal(default, replica.Position);
        Assert.Equal(2, replica.User.Get<int>("b"));

        Assert.Equal(DeltaOutcome.Applied, MetadataSetDriver.Apply(replica, MetadataSetDriver.Delta(owner, replica.Position)));
        Assert.Equal(MetadataSetDriver.Content(owner), MetadataSetDriver.Content(replica));
    }

    [Fact]
    public void Advert_shows_a_replica_that_it_lags()
    {
        var owner = Filled();
        var since = default(MetadataPosition);
        var advert = MetadataSetDriver.Delta(owner, ref since, out var written, Header);
        Assert.Equal(DeltaWritten.Advert, written);
        Assert.Equal(default, since);
        Assert.True(MetadataDelta.TryRead(advert, out var delta));
        Assert.Equal((owner.Version, owner.Version, 0), (delta.After, delta.Upto, delta.Count));

        var replica = new MetadataSet(MetadataLimits.Default);
        Assert.Equal(DeltaOutcome.Gap, MetadataSetDriver.Apply(replica, advert));
        MetadataSetDriver.Apply(replica, MetadataSetDriver.Delta(owner));
        Assert.Equal(DeltaOutcome.Ignored, MetadataSetDriver.Apply(replica, advert));

        _ = MetadataSetDriver.Delta(owner, ref since, out written, room: 20);
        Assert.Equal(DeltaWritten.Nothing, written);
    }

    [Fact]
    public void Replica_that_missed_a_forgotten_deletion_loses_the_fact()
    {
        var owner = Filled();
        var replica = new MetadataSet(MetadataLimits.Default);
        MetadataSetDriver.Apply(replica, MetadataSetDriver.Delta(owner));
        owner.Remove(MetadataKind.User, "region", 50);
        owner.CollectTombstones(51);
        Assert.Equal(new MetadataPosition(50, 50), owner.Position);

        var since = replica.Position;
        var snapshot = MetadataSetDriver.Delta(owner, ref since, out _);
        Assert.True(MetadataDelta.TryRead(snapshot, out var delta));
        Assert.Equal(0UL, delta.After);
        Assert.Equal(DeltaOutcome.Applied, MetadataSetDriver.Apply(replica, snapshot));
        Assert.False(replica.User.ContainsKey("region"));
        Assert.Equal(MetadataSetDriver.Content(owner), MetadataSetDriver.Content(replica));
    }

    [Theory]
    [InlineData(1)] // reads the changes
    [InlineData(100)] // reads a snapshot
    public void Dropped_tombstones_still_delete_facts_at_a_lagging_replica(int missed)
    {
        var limits = new MetadataLimits { MaxEntries = 8 };
        var owner = new MetadataSet(limits);
        var replica = new MetadataSet(limits);
        var stamp = 0UL;
        for (var job = 0; job < 100 + missed; job++)
        {
            owner.Set(MetadataKind.User, $"job-{job}", true, ++stamp);
            if (job == 99)
            {
                MetadataSetDriver.Apply(replica, MetadataSetDriver.Delta(owner, replica.Position));
                Assert.Equal(["job-99"], replica.User.Keys);
            }

            owner.Remove(MetadataKind.User, $"job-{job}", ++stamp);
        }

        Assert.Equal(missed == 1, replica.Version >= owner.Floor);
        Assert.Equal(DeltaOutcome.Applied, MetadataSetDriver.Apply(replica, MetadataSetDriver.Delta(owner, replica.Position)));
        Assert.Empty(replica.User);
        Assert.Equal(MetadataSetDriver.Content(owner), MetadataSetDriver.Content(replica));
    }

    [Fact]
    public void An_advert_lets_replicas_forget_tombstones_too()
    {
        var owner = Filled();
        owner.Remove(MetadataKind.User, "region", 50);
        owner.Set(MetadataKind.Tag, "late", true, 60);
        var replica = new MetadataSet(MetadataLimits.Default);
        MetadataSetDriver.Apply(replica, MetadataSetDriver.Delta(owner));
        owner.CollectTombstones(51);
        Assert.Equal(owner.Count + 1, replica.Count);
        Assert.Equal(DeltaOutcome.Ignored, MetadataSetDriver.Apply(replica, MetadataSetDriver.Delta(owner, replica.Position)));
        Assert.Equal(MetadataSetDriver.Content(owner), MetadataSetDriver.Content(replica));
    }

    [Fact]
    public void Snapshot_of_a_lagging_relay_restores_no_deleted_fact()
    {
        var replica = new MetadataSet(MetadataLimits.Default);
        MetadataSetDriver.Apply(replica, MetadataSetDriver.Edit(0, 10, [True("other", 10)]));
        Assert.Equal(DeltaOutcome.Applied, MetadataSetDriver.Apply(replica, MetadataSetDriver.Edit(0, 5, [True("gone", 4)], floor: 12)));
        Assert.Equal(new MetadataPosition(5, 12), replica.Position);
        Assert.Equal(DeltaOutcome.Applied, MetadataSetDriver.Apply(replica, MetadataSetDriver.Edit(5, 8, [True("gone", 7)], floor: 12)));
        Assert.Equal(["other"], replica.Tags);
    }

    [Fact]
    public void Early_deletion_is_kept_until_the_snapshot_covers_it()
    {
        var replica = new MetadataSet(MetadataLimits.Default);
        var deletion = MetadataSetDriver.Edit(8, 11, [MetadataSetDriver.Entry((int)MetadataKind.Tag, "gone", 11, value: null)]);
        Assert.Equal(DeltaOutcome.Gap, MetadataSetDriver.Apply(replica, deletion));
        Assert.Equal(DeltaOutcome.Applied, MetadataSetDriver.Apply(replica, MetadataSetDriver.Edit(0, 5, [True("other", 5)], floor: 12)));
        Assert.Equal(DeltaOutcome.Applied, MetadataSetDriver.Apply(replica, MetadataSetDriver.Edit(5, 10, [True("gone", 9)], floor: 12)));
        Assert.Equal(["other"], replica.Tags);
        Assert.Equal(DeltaOutcome.Applied, MetadataSetDriver.Apply(replica, MetadataSetDriver.Edit(10, 12, [], floor: 12)));
        Assert.Equal(1, replica.Count);
    }

    [Fact]
    public void Facts_below_the_floor_after_a_gap_are_ignored()
    {
        var replica = new MetadataSet(MetadataLimits.Default);
        MetadataSetDriver.Apply(replica, MetadataSetDriver.Edit(0, 5, [True("other", 5)], floor: 12));
        Assert.Equal(DeltaOutcome.Gap, MetadataSetDriver.Apply(replica, MetadataSetDriver.Edit(6, 8, [True("gone", 7)])));
        Assert.Equal(DeltaOutcome.Gap, MetadataSetDriver.Apply(replica, MetadataSetDriver.Edit(4, 8, [True("gone", 7)])));
        Assert.Equal(["other"], replica.Tags);
        Assert.Equal(DeltaOutcome.Gap, MetadataSetDriver.Apply(replica, MetadataSetDriver.Edit(13, 14, [True("new", 14)])));
        Assert.Equal(["new", "other"], replica.Tags);
    }

    private static byte[] True(string tag, ulong stamp) => MetadataSetDriver.Entry((int)MetadataKind.Tag, tag, stamp, [0x08, 0x02]);

    private static MetadataSet Filled()
    {
        var set = new MetadataSet(MetadataLimits.Default);
        set.Set(MetadataKind.Tag, "web", true, 10);
        set.Set(MetadataKind.User, "region", "eu", 20);
        set.Set(MetadataKind.System, "app-version", "1.2", 30);
        return set;
    }

    private static void PullUntilEqual(MetadataSet owner, Observed replica, Random random)
    {
        // Each pull moves the position up, so there are at most as many as facts; the owner rests meanwhile.
        for (var pulls = 0; replica.Set.Position != owner.Position; pulls++)
        {
            Assert.True(pulls <= Rounds, "The replica does not catch up.");
            var since = replica.Set.Position;
            var delta = MetadataSetDriver.Delta(owner, ref since, out var written, random.Next(Header + 100, Header + 300));

            // A replica that lacks only the news that tombstones were forgotten learns it from the advert.
            Assert.Equal(written == DeltaWritten.Advert ? DeltaOutcome.Ignored : DeltaOutcome.Applied, replica.Apply(delta));
            Assert.Equal(written == DeltaWritten.Advert ? owner.Position : since, replica.Set.Position);
        }
    }

    /// <summary>A replica under watch: what is seen of a key never gets older, and returns only as something newer.</summary>
    private sealed class Observed
    {
        private readonly Dictionary<string, (HybridTimestamp Stamp, bool Visible)> _seen = [];

        public MetadataSet Set { get; } = new(MetadataLimits.Default);

        public DeltaOutcome Apply(byte[] bytes)
        {
            if (bytes.Length == 0)
            {
                return DeltaOutcome.Ignored;
            }

            var before = Set.Position;
            var outcome = MetadataSetDriver.Apply(Set, bytes);
            var after = Set.Position;
            Assert.NotEqual(DeltaOutcome.Refused, outcome);
            Assert.True((after.Floor, after.Version).CompareTo((before.Floor, before.Version)) >= (outcome == DeltaOutcome.Applied ? 1 : 0));
            Watch();
            return outcome;
        }

        private void Watch()
        {
            foreach (var key in _seen.Keys.Union(Set.User.Keys).ToArray())
            {
                var known = _seen.GetValueOrDefault(key);
                if (Set.User.GetTimestamp(key) is { } stamp)
                {
                    Assert.True(known.Visible ? stamp >= known.Stamp : stamp > known.Stamp, $"{key} came back.");
                    _seen[key] = (stamp, true);
                }
                else
                {
                    _seen[key] = (known.Stamp, false);
                }
            }
        }
    }
}
