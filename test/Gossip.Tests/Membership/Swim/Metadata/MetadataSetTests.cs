using Gossip.Swim;
using Xunit;

namespace Gossip.Tests.Swim.Metadata;

public class MetadataSetTests
{
    private readonly MetadataSet _set = new(new MetadataLimits { MaxKeyBytes = 8, MaxEntries = 3, MaxBytes = 200 });

    [Fact]
    public void Facts_are_set_changed_and_removed()
    {
        Assert.True(_set.Set(MetadataKind.Tag, "web", true, 1));
        Assert.True(_set.Set(MetadataKind.User, "web", "a", 2));
        Assert.True(_set.Set(MetadataKind.User, "web", "b", 3));
        Assert.Equal(["web"], _set.Tags);
        Assert.Equal("b", _set.User.Get<string>("web"));
        Assert.True(_set.TryGet(MetadataKind.User, "web", out var value) && value == "b");

        Assert.True(_set.Remove(MetadataKind.Tag, "web", 4));
        Assert.Empty(_set.Tags);
        Assert.Single(_set.User);
        Assert.False(_set.TryGet(MetadataKind.Tag, "web", out _));
        Assert.Equal((4UL, 2), (_set.Version, _set.Count));

        Assert.True(_set.Set(MetadataKind.Tag, "web", true, 5));
        Assert.Equal((5UL, 2), (_set.Version, _set.Count));
    }

    [Fact]
    public void Call_without_an_effect_keeps_the_version_and_the_views()
    {
        _set.Set(MetadataKind.Tag, "web", true, 1);
        _set.Set(MetadataKind.User, "n", double.NaN, 2);
        _set.Set(MetadataKind.User, "m", 1, 3);
        _set.Remove(MetadataKind.User, "m", 4);
        var tags = _set.Tags;
        var metadata = _set.User;

        Assert.False(_set.Set(MetadataKind.User, "n", double.NaN, 5));
        Assert.False(_set.Remove(MetadataKind.User, "m", 5));
        Assert.False(_set.Remove(MetadataKind.User, "absent", 5));
        Assert.Equal(4UL, _set.Version);
        Assert.Same(tags, _set.Tags);
        Assert.Same(metadata, _set.User);
    }

    [Fact]
    public void CollectTombstones_removes_only_old_tombstones()
    {
        _set.Set(MetadataKind.User, "a", 1, 1);
        _set.Set(MetadataKind.User, "b", 1, 2);
        _set.Remove(MetadataKind.User, "a", 3);
        _set.Remove(MetadataKind.User, "b", 5);
        _set.CollectTombstones(3);
        Assert.Equal((0UL, 2), (_set.Floor, _set.Count));
        _set.CollectTombstones(5);
        Assert.Equal((3UL, 1), (_set.Floor, _set.Count));
        _set.CollectTombstones(ulong.MaxValue);
        Assert.Equal((5UL, 0), (_set.Floor, _set.Count));
        Assert.Equal((5UL, 0), (_set.Version, _set.SizeInBytes));
    }

    [Fact]
    public void Invalid_fact_throws_before_anything_changes()
    {
        _set.Set(MetadataKind.User, "a", 1, 5);
        Assert.Throws<ArgumentNullException>(() => _set.Set(MetadataKind.User, null!, 1, 6));
        Assert.Throws<ArgumentException>(() => _set.Set(MetadataKind.User, "", 1, 6));
        Assert.ThrowsAny<ArgumentException>(() => _set.Set(MetadataKind.User, "\ud83d", 1, 6));
        Assert.Throws<ArgumentException>(() => _set.Set(MetadataKind.User, "b", default, 6));
        Assert.Throws<ArgumentOutOfRangeException>(() => _set.Set(MetadataKind.User, "b", 1, 5));
        Assert.Throws<ArgumentOutOfRangeException>(() => _set.Remove(MetadataKind.User, "a", 5));
        Assert.Equal((5UL, 1), (_set.Version, _set.Count));
    }

    [Fact]
    public void Fact_beyond_a_limit_throws_MetadataLimitException()
    {
        var key = Assert.Throws<MetadataLimitException>(() => _set.Set(MetadataKind.User, "ninebytes", 1, 1));
        Assert.Equal((9, 8), (key.Actual, key.Maximum));

        _set.Set(MetadataKind.User, "a", new string('x', 100), 2);
        var size = _set.SizeInBytes;
        var bytes = Assert.Throws<MetadataLimitException>(() => _set.Set(MetadataKind.User, "b", new string('x', 100), 3));
        Assert.Contains("MaxMetadataBytes", bytes.Message, StringComparison.Ordinal);
        Assert.Equal((200, size), (bytes.Maximum, _set.SizeInBytes));
        Assert.True(_set.Set(MetadataKind.User, "a", new string('y', 120), 4)); // replaces, so it counts once

        _set.Set(MetadataKind.Tag, "b", true, 5);
        _set.Set(MetadataKind.Tag, "c", true, 6);
        Assert.Equal(3, Assert.Throws<MetadataLimitException>(() => _set.Set(MetadataKind.Tag, "d", true, 7)).Maximum);
        _set.Remove(MetadataKind.Tag, "c", 8);
        Assert.True(_set.Set(MetadataKind.Tag, "d", true, 9));
    }

    [Fact]
    public void Tombstones_do_not_use_up_the_fact_limit()
    {
        _set.Set(MetadataKind.Tag, "web", true, 1);
        for (var job = 1UL; job <= 100; job++)
        {
            _set.Set(MetadataKind.User, $"job-{job}", new string('x', 100), 2 * job);
            _set.Remove(MetadataKind.User, $"job-{job}", (2 * job) + 1);
            Assert.InRange(_set.Count, 1, 6);
        }

        Assert.Equal(["web"], _set.Tags);
        Assert.True(_set.Floor < _set.Version); // the latest deletions are kept for readers that lag a little
    }

    [Fact]
    public void System_facts_have_space_beside_the_facts_of_the_user()
    {
        for (var i = 1UL; i <= 3; i++)
        {
            _set.Set(MetadataKind.User, $"key-{i}", new string('x', 40), i);
        }

        for (var i = 4UL; i <= 6; i++)
        {
            Assert.True(_set.Set(MetadataKind.System, $"own-{i}", new string('x', 40), i));
        }

        Assert.Equal(6, Assert.Throws<MetadataLimitException>(() => _set.Set(MetadataKind.System, "own-7", true, 7)).Maximum);
        Assert.Equal(3, Assert.Throws<MetadataLimitException>(() => _set.Set(MetadataKind.Tag, "web", true, 7)).Maximum);
    }

    [Fact]
    public void Replica_refuses_a_delta_beyond_its_limits_as_a_whole()
    {
        var owner = new MetadataSet(MetadataLimits.Default);
        var small = new MetadataLimits { MaxKeyBytes = 8, MaxEntries = 1, MaxBytes = 100 };
        var replica = new MetadataSet(small);
        owner.Set(MetadataKind.Tag, "a", true, 1);
        owner.Set(MetadataKind.Tag, "b", true, 2);
        Assert.Equal(DeltaOutcome.Applied, MetadataSetDriver.Apply(replica, MetadataSetDriver.Delta(owner)));
        var before = MetadataSetDriver.Content(replica);

        owner.Set(MetadataKind.Tag, "c", true, 3);
        Assert.Equal(DeltaOutcome.Refused, MetadataSetDriver.Apply(replica, MetadataSetDriver.Delta(owner, replica.Position)));
        Assert.Equal(DeltaOutcome.Refused, MetadataSetDriver.Apply(new MetadataSet(small), MetadataSetDriver.Delta(owner)));

        owner.Remove(MetadataKind.Tag, "a", 4);
        owner.Remove(MetadataKind.Tag, "b", 5);
        owner.CollectTombstones(6);
        owner.Set(MetadataKind.Tag, "ninebytes", true, 7);
        Assert.Equal(DeltaOutcome.Refused, MetadataSetDriver.Apply(replica, MetadataSetDriver.Delta(owner, replica.Position)));

        owner.Remove(MetadataKind.Tag, "ninebytes", 8);
        owner.CollectTombstones(9);
        owner.Set(MetadataKind.User, "c", new string('x', 200), 10);
        Assert.Equal(DeltaOutcome.Refused, MetadataSetDriver.Apply(replica, MetadataSetDriver.Delta(owner, replica.Position)));
        Assert.Equal(before, MetadataSetDriver.Content(replica));
    }

    [Fact]
    public void Complete_delta_fits_the_announced_size()
    {
        var set = new MetadataSet(MetadataLimits.Default);
        for (var i = 1; i <= MetadataLimits.Default.MaxEntries; i++)
        {
            set.Set(MetadataKind.User, $"key-{i}", new string('x', i % 20), (ulong)i);
        }

        var since = default(MetadataPosition);
        MetadataSetDriver.Delta(set, ref since, out var written, MetadataDelta.MaxHeaderSize + set.SizeInBytes);
        Assert.Equal(DeltaWritten.Complete, written);
        Assert.Equal(set.Position, since);
        Assert.Throws<MetadataLimitException>(() => set.Set(MetadataKind.Tag, "one more", true, 2000));
    }
}
