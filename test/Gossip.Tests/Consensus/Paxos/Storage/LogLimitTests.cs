using Gossip.Coordination;
using Gossip.Paxos;
using Xunit;

namespace Gossip.Tests.Paxos.Storage;

/// <summary>The size at which a checkpoint replaces the log. In version 1, all sizes are multiples of the last checkpoint.</summary>
[Real]
public sealed class LogLimitTests
{
    [Theory]
    [InlineData(10.0, 10)] // the least size
    [InlineData(4.0, 8)] // eight checkpoints
    [InlineData(1.0, 4)] // four times the least size
    [InlineData(0.125, 1)] // never less than the checkpoint
    public async Task Log_of_version_1_is_replaced_at_its_limit(double leastSize, int expected)
    {
        await using var voter = new StoredVoter();
        await voter.OpenAsync(minLogBytes: 1, RecordFormat.UsualFrameBytes); // so that the state goes into a checkpoint at once
        await voter.InstallAsync(StoredVoter.With(CoordinationState.Empty, "k", count: 40, size: 1000));
        var checkpoint = voter.SizeOf("checkpoint");
        await voter.OpenAsync((int)(leastSize * checkpoint), RecordFormat.UsualFrameBytes);

        var log = Assert.Single(voter.Files(), static name => name.StartsWith("log-", StringComparison.Ordinal));
        var (limit, longest) = (expected * checkpoint, 0L);
        while (longest <= limit && voter.Read().TryGetValue(log, out var bytes))
        {
            longest = bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1; // zeros follow the last write
            await voter.WriteAsync(size: (int)(limit / 20));
        }

        Assert.InRange(longest, limit * 9 / 10, limit);
        Assert.Equal(1, voter.Version);
    }

    [Theory]
    [InlineData(128, 10, 1, 3)]
    [InlineData(1, 1000, 6, 10)]
    [InlineData(1, 100_000, 15, 17)]
    public async Task Small_store_waits_longer_for_its_checkpoint_the_fewer_edits_its_log_has(int edits, int size, int leastMiB, int mostMiB)
    {
        await using var voter = new StoredVoter();
        await voter.OpenAsync((int)LogLimits.DefaultMinBytes, RecordFormat.UsualFrameBytes);
        await voter.InstallAsync(StoredVoter.Large(count: 10));
        var keys = Enumerable.Range(0, edits).Select(static i => $"key/{i}");
        var change = OperationFormat.Encode(new WriteStore([], [.. keys.Select(key => new SetEntry(key, PayloadKind.Bytes, new byte[size]))]));

        while (!voter.IsCheckpointPending)
        {
            await voter.ApplyAsync(change);
        }

        Assert.InRange(voter.SizeOf("log-*"), leastMiB << 20, mostMiB << 20);
    }
}
