using Gossip.Tables;
using Gossip.Tests.Messaging;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Tables;

public sealed class WriteQueueTests
{
    private static readonly Guid Table = Guid.Parse("11111111-1111-1111-1111-111111111111");
    private static readonly Guid Successor = Guid.Parse("22222222-2222-2222-2222-222222222222");

    private readonly WriteQueue _line = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private ValueTask<bool> EnterAsync(long stamp, CancellationToken cancellationToken) =>
        _line.EnterAsync(stamp, TimeSpan.FromMinutes(1), TimeProvider.System, cancellationToken);

    [Fact]
    public async Task Write_for_an_old_version_loses_at_once()
    {
        Assert.True(await EnterAsync(5, Token));
        _line.Leave(5, currentStamp: 6);
        Assert.False(await EnterAsync(5, Token));

        _line.RecordVersion(Table, 8);
        Assert.False(await EnterAsync(7, Token));
        Assert.True(await EnterAsync(8, Token));
    }

    [Fact]
    public async Task Late_result_from_a_replaced_table_does_not_fail_writes_to_the_new_one()
    {
        _line.RecordVersion(Table, 100);
        Assert.True(await EnterAsync(100, Token));
        _line.RecordVersion(Successor, 3);

        _line.Leave(100, currentStamp: 101);

        Assert.True(await EnterAsync(3, Token));
    }

    [Fact]
    public async Task One_write_per_version_runs_and_the_others_lose_when_it_wins()
    {
        Assert.True(await EnterAsync(5, Token));
        var second = EnterAsync(5, Token).AsTask();
        var third = EnterAsync(5, Token).AsTask();
        Assert.True(await EnterAsync(6, Token)); // of another version, which this node may not know yet
        Assert.False(second.IsCompleted);

        Assert.True(_line.Leave(5, currentStamp: 6));
        Assert.All(await Task.WhenAll(second, third).InTime(), Assert.False);
        Assert.False(_line.Leave(6, currentStamp: 7));
    }

    [Fact]
    public async Task Next_write_runs_if_the_first_did_not_change_the_version()
    {
        Assert.True(await EnterAsync(5, Token));
        var second = EnterAsync(5, Token).AsTask();
        var third = EnterAsync(5, Token).AsTask();

        Assert.False(_line.Leave(5, currentStamp: -1)); // it failed, and nothing is known
        Assert.True(await second.InTime());
        Assert.False(third.IsCompleted);
        Assert.False(_line.Leave(5, currentStamp: 5)); // it lost for another reason than the version
        Assert.True(await third.InTime());
        Assert.False(_line.Leave(5, currentStamp: 5));
        Assert.True(await EnterAsync(5, Token));
    }

    [Fact]
    public async Task Cancelled_write_is_skipped()
    {
        Assert.True(await EnterAsync(5, Token));
        using var patience = new CancellationTokenSource();
        var second = EnterAsync(5, patience.Token).AsTask();
        var third = EnterAsync(5, Token).AsTask();
        await patience.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => second);

        _line.Leave(5, currentStamp: -1);
        Assert.True(await third.InTime());
    }

    [Fact]
    public async Task Successor_table_may_start_at_a_lower_version()
    {
        _line.RecordVersion(Table, 8);
        Assert.False(await EnterAsync(7, Token));
        _line.RecordVersion(Successor, 6);
        Assert.True(await EnterAsync(7, Token));
    }

    [Fact]
    public async Task Write_that_waits_too_long_leaves_the_queue()
    {
        var clock = new TestClock();
        Assert.True(await EnterAsync(5, Token));
        var second = _line.EnterAsync(5, TimeSpan.FromSeconds(1), clock, Token).AsTask();
        var third = EnterAsync(5, Token).AsTask();
        clock.Advance(TimeSpan.FromSeconds(1));
        await Assert.ThrowsAsync<TimeoutException>(() => second);
        _line.Leave(5, currentStamp: -1);
        Assert.True(await third.InTime());
    }
}
