using Gossip.Paxos;
using Gossip.Tests.Messaging;
using Gossip.Tests.Transport;
using Xunit;

namespace Gossip.Tests.Paxos.Storage;

[Real]
public sealed class SharingViolationTests
{
    private const int SharingViolationCode = unchecked((int)0x80070020);
    private static readonly TableStoreException Looked = new(TableStoreFailure.InUse, "a scanner looks at it", new IOException("", SharingViolationCode));

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(5, true)]
    [InlineData(int.MaxValue, false)]
    public async Task File_in_use_by_another_program_is_retried_for_some_seconds(int failures, bool opens)
    {
        var clock = new TestClock();
        var tries = 0;
        var opened = SharingViolation.RetryAsync(() => ++tries > failures ? tries : throw Looked, clock, Token, isWindows: true);
        await Awaiting.UntilAsync(() =>
        {
            clock.AdvanceToNext();
            return opened.IsCompleted;
        });
        Assert.Equal(opens, opened.IsCompletedSuccessfully);
        if (!opens)
        {
            Assert.Same(Looked, await Assert.ThrowsAsync<TableStoreException>(() => opened));
        }
    }

    [Fact]
    public async Task Other_errors_and_other_systems_fail_at_once()
    {
        var full = new TableStoreException(TableStoreFailure.Unwritable, "full", new IOException("", unchecked((int)0x80070070)));
        await Assert.ThrowsAsync<TableStoreException>(
            () => SharingViolation.RetryAsync<int>(() => throw Looked, new TestClock(), Token, isWindows: false).InTime());
        await Assert.ThrowsAsync<TableStoreException>(
            () => SharingViolation.RetryAsync<int>(() => throw full, new TestClock(), Token, isWindows: true).InTime());
    }
}
