using Gossip.Paxos;
using Xunit;

namespace Gossip.Tests.Paxos.Storage;

/// <summary>Crashes and errors at every step in the life of a directory that becomes large.</summary>
public sealed class DiskCrashTests
{
    [Fact]
    [Slow]
    public async Task Crash_at_any_step_leaves_the_acknowledged_state_or_the_next()
    {
        await using var voter = new StoredVoter();
        await using var survivor = new StoredVoter();
        var crashes = new Crashes(voter);
        voter.BeforeStep = crashes.Record;
        await LiveAsync(voter);

        Assert.InRange(crashes.All.Count, 200, 2000);
        foreach (var (name, files, acknowledged, next) in crashes.All)
        {
            survivor.Restore(files);
            var version = files.ContainsKey("identity") ? survivor.Version : ReplicaIdentity.SmallVersion;
            var found = await survivor.OpenAsync();
            Assert.True(found == StoredVoter.Describe(acknowledged) || found == StoredVoter.Describe(next), $"{name}: {found}");

            // Released versions open version 1, and call anything in it that they cannot read damage.
            var isLarge = LargeRecord.IsNeededFor(survivor.Acceptor.CreateCheckpoint());
            Assert.Equal(isLarge ? ReplicaIdentity.LargeVersion : ReplicaIdentity.SmallVersion, survivor.Version);
            Assert.True(version == ReplicaIdentity.LargeVersion ? LargeRecord.IsNeededFor(next) : !isLarge, name);
            Assert.Equal(isLarge ? 1 : 0, survivor.Files().Count(static file => file.StartsWith("checkpoint-", StringComparison.Ordinal)));
            await survivor.CloseAsync();
        }
    }

    [Fact]
    [Slow]
    public async Task Error_at_any_step_is_reported_and_the_retry_loses_nothing()
    {
        List<DiskStep> steps = [];
        await using (var unharmed = new StoredVoter { BeforeStep = steps.Add })
        {
            await LiveAsync(unharmed);
        }

        // Most steps are appends of one kind, so only the first of a run of file flushes and the last three fail.
        var chosen = Enumerable.Range(0, steps.Count).Where(at => steps.Skip(at - 1).Take(5).Any(static step => step != DiskStep.FlushFile));
        foreach (var failing in chosen)
        {
            var count = 0;
            await using var voter = new StoredVoter { BeforeStep = _ => _ = count++ == failing ? throw new IOException("injected") : default(DiskStep) };
            await LiveAsync(voter);
            Assert.Equal(StoredVoter.Describe(voter.Acknowledged), await voter.OpenAsync());
            Assert.True(voter.Errors.Count == (steps[failing] == DiskStep.Delete ? 0 : 1), $"step {failing}, {steps[failing]}: {voter.Errors.Count} errors");
        }
    }

    [Theory]
    [InlineData(1)] // the name of the checkpoint
    [InlineData(2)] // the list, which has been renamed and names the checkpoint
    public async Task Crash_between_a_failed_checkpoint_and_its_retry_loses_nothing(int failingDirectoryFlush)
    {
        await using var voter = new StoredVoter();
        await voter.OpenAsync();
        await voter.InstallAsync(StoredVoter.Large(20));
        await voter.WriteUntilCheckpointAsync();
        await voter.WriteAsync();
        var count = 0;
        voter.BeforeStep = step => _ = step == DiskStep.FlushDirectory && ++count == failingDirectoryFlush ? throw new IOException("injected") : 0;
        voter.RunCheckpoint();

        Assert.Equal((1, failingDirectoryFlush == 2), (voter.BackgroundFailures, voter.Files().Contains("checkpoint-2")));
        Assert.Equal(StoredVoter.Describe(voter.Acknowledged), await voter.OpenAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Crash_while_a_damaged_store_is_replaced_keeps_its_intact_part_under_a_new_identity(bool isLarge)
    {
        await using var voter = new StoredVoter { Policy = DamagePolicy.Replace };
        await voter.OpenAsync();
        await voter.InstallAsync(StoredVoter.Large(3) with { IsLarge = isLarge });
        await voter.WriteAsync();
        var (intact, id) = (await voter.OpenAsync(), voter.Storage.Id);
        var (log, earlier) = voter.Read().Single(static file => file.Key.StartsWith("log-", StringComparison.Ordinal));
        await voter.WriteAsync();
        await voter.WriteAsync();
        await voter.CloseAsync();
        voter.Restore(new(voter.Read()) { [log] = earlier });
        List<Dictionary<string, byte[]>> crashes = [];
        voter.BeforeStep = _ => crashes.Add(voter.Read());
        await voter.OpenAsync();
        voter.BeforeStep = null;

        Assert.InRange(crashes.Count, 10, 100);
        foreach (var files in crashes)
        {
            await voter.CloseAsync();
            voter.Restore(files);
            Assert.Equal((intact, true, false), (await voter.OpenAsync(), voter.Storage.ReplacesDamaged, voter.Storage.Id == id));
        }
    }

    private static async Task LiveAsync(StoredVoter voter)
    {
        await voter.OpenAsync();
        await voter.InstallAsync(StoredVoter.Large(10) with { IsLarge = false });
        await voter.WriteAsync();
        await ReopenAsync();
        await voter.AcceptAsync(StoredVoter.With(voter.State, "more", 10) with { IsLarge = true }); // the change to version 2
        await voter.WriteUntilCheckpointAsync();
        await voter.WriteAsync();
        voter.RunCheckpoint();
        await voter.InstallAsync(voter.State);
        await voter.AcceptAsync(StoredVoter.With(voter.State, "late", 10)); // spans frames
        voter.RunCheckpoint();
        await voter.WriteAsync();
        await ReopenAsync();
        await voter.WriteUntilCheckpointAsync();
        await ReopenAsync(); // stops the checkpoint
        await voter.BindAsync(); // the value becomes the previous one
        voter.RunCheckpoint();
        await voter.AcceptAsync(StoredVoter.With((Gossip.Coordination.CoordinationState)voter.Acceptor.PreviousValue!.State, "successor", 1));
        voter.RunCheckpoint();
        await voter.InstallAsync(voter.State);
        await ReopenAsync();

        async Task ReopenAsync() => Assert.Equal(StoredVoter.Describe(voter.Acknowledged), await voter.OpenAsync());
    }

    /// <summary>Collects what a crash or a power failure can leave at each step.</summary>
    private sealed class Crashes(StoredVoter voter)
    {
        private Dictionary<string, byte[]> _before = [];
        private Dictionary<string, byte[]> _durable = [];

        public List<(string Name, Dictionary<string, byte[]> Files, CheckpointRecord Acknowledged, CheckpointRecord Next)> All { get; } = [];

        public void Record(DiskStep step)
        {
            var files = voter.Read();
            Add("the process ends", files);
            if (_durable.Count == 0)
            {
                _durable = _before = files; // the store has written its identity before the first step
            }

            // Deletions may be durable at once. Other names are durable after a flush of the directory, or earlier in any order.
            var left = _durable.Where(file => files.ContainsKey(file.Key)).ToDictionary();
            Add("the power fails", left);
            if (step == DiskStep.FlushDirectory && files.TryGetValue("checkpoint", out var checkpoint))
            {
                Add("only the checkpoint's new name is durable", new(left) { ["checkpoint"] = checkpoint });
            }

            var dirty = files.Where(file => step == DiskStep.FlushFile && !file.Value.SequenceEqual(_before.GetValueOrDefault(file.Key, []))).ToList();
            foreach (var (name, bytes) in dirty.Where(static file => file.Key != "identity"))
            {
                var first = bytes.AsSpan().CommonPrefixLength(_before.GetValueOrDefault(name, []));
                Add($"{name} is torn", new(files) { [name] = bytes[..((first + bytes.AsSpan().LastIndexOfAnyExcept((byte)0)) / 2)] });
                if (_durable.ContainsKey(name))
                {
                    _durable[name] = bytes;
                }
            }

            _durable = step == DiskStep.FlushDirectory ? new(files) : new(_durable);
            _before = files;

            void Add(string how, Dictionary<string, byte[]> image) =>
                All.Add(($"crash {All.Count}, before {step}, {how}", new(image), voter.Acknowledged, voter.Acceptor.CreateCheckpoint()));
        }
    }
}
