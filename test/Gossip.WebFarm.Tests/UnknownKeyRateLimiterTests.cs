using Gossip.DataProtection;
using Xunit;

namespace Gossip.WebFarm.Tests;

public sealed class UnknownKeyRateLimiterTests
{
    [Fact]
    public void Unknown_key_is_read_once_and_only_a_few_keys_wait_for_the_voters()
    {
        var (voters, reads) = (new TaskCompletionSource(), 0);
        var lookups = new UnknownKeyRateLimiter(() =>
        {
            reads++;
            return voters.Task;
        });
        var keys = Enumerable.Range(0, 1000).Select(static _ => Guid.NewGuid()).ToList();
        Assert.Equal(UnknownKeyRateLimiter.MaxRunning, keys.Count(key => !lookups.RunAsync(key).IsCompleted));

        voters.SetResult();
        Assert.True(keys.TrueForAll(key => lookups.RunAsync(key).IsCompleted && lookups.RunAsync(key).IsCompleted));
        Assert.Equal(keys.Count, reads);
    }
}
