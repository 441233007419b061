using Orleans.LeaseProviders;
using Xunit;

namespace Orleans.Clustering.Gossip.Tests;

/// <summary>Orleans' contract for leases: one holder at a time, which proves it with a token.</summary>
[Real]
public sealed class GossipLeaseProviderTests(StoreSilos silos) : IClassFixture<StoreSilos>
{
    private const string Category = "queues/of a stream";

    private static readonly TimeSpan Long = TimeSpan.FromMinutes(1);

    private readonly string _queue = $"{Guid.NewGuid()}";

    private ILeaseProvider First => silos.Service<ILeaseProvider>(0);

    private ILeaseProvider Second => silos.Service<ILeaseProvider>(1);

    [Fact]
    public async Task Each_lease_has_one_holder_and_answers_come_in_the_order_of_requests()
    {
        var leases = await First.Acquire(Category, [new LeaseRequest(_queue, Long), new LeaseRequest($"{_queue}-2", Long)]);
        Assert.All(leases, static lease => Assert.Equal(ResponseCode.OK, lease.StatusCode));
        Assert.Equal([_queue, $"{_queue}-2"], leases.Select(static lease => lease.AcquiredLease!.ResourceKey));

        var others = await Second.Acquire(Category, [new LeaseRequest(_queue, Long), new LeaseRequest($"{_queue}-3", Long)]);
        Assert.Equal([ResponseCode.LeaseNotAvailable, ResponseCode.OK], others.Select(static lease => lease.StatusCode));
        Assert.Equal((_queue, null), (others[0].AcquiredLease!.ResourceKey, others[0].AcquiredLease!.Token));
        Assert.Equal(ResponseCode.OK, (await Second.Acquire("other", [new LeaseRequest(_queue, Long)]))[0].StatusCode);
    }

    [Fact]
    public async Task Only_the_latest_token_renews_and_releases()
    {
        var old = await AcquireAsync(First, Long);
        var current = (await First.Renew(Category, [old]))[0].AcquiredLease!;
        Assert.Equal(ResponseCode.InvalidToken, (await Second.Renew(Category, [old]))[0].StatusCode);
        Assert.Equal(ResponseCode.InvalidToken, (await Second.Renew(Category, [new AcquiredLease(_queue, Long, "no token", default)]))[0].StatusCode);

        await Second.Release(Category, [old, new AcquiredLease(_queue)]);
        Assert.Equal(ResponseCode.LeaseNotAvailable, (await Second.Acquire(Category, [new LeaseRequest(_queue, Long)]))[0].StatusCode);

        await First.Release(Category, [current]);
        Assert.NotEqual(current.Token, (await AcquireAsync(Second, Long)).Token);
    }

    [Fact]
    public async Task Lease_that_is_not_renewed_ends_by_itself()
    {
        var lease = await AcquireAsync(First, TimeSpan.FromSeconds(1));
        AcquireLeaseResult next;
        do
        {
            await Task.Delay(TimeSpan.FromMilliseconds(50), TestContext.Current.CancellationToken);
            next = (await Second.Acquire(Category, [new LeaseRequest(_queue, Long)]))[0];
        }
        while (next.StatusCode == ResponseCode.LeaseNotAvailable);

        Assert.Equal(ResponseCode.OK, next.StatusCode);
        Assert.True(TimeProvider.System.GetUtcNow().UtcDateTime - lease.StartTimeUtc >= lease.Duration);
        Assert.Equal(ResponseCode.InvalidToken, (await First.Renew(Category, [lease]))[0].StatusCode);
    }

    private async Task<AcquiredLease> AcquireAsync(ILeaseProvider leases, TimeSpan duration)
    {
        var result = (await leases.Acquire(Category, [new LeaseRequest(_queue, duration)]))[0];
        Assert.Equal(ResponseCode.OK, result.StatusCode);
        return result.AcquiredLease!;
    }
}
