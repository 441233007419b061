using Gossip.Hosting;
using Medallion.Threading;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Xunit;

namespace Gossip.Tests.Hosting;

/// <summary>An explicit call wins over a default, which frameworks such as MVC register with TryAdd.</summary>
public sealed class RegistrationOrderTests
{
    [Theory]
    [InlineData(typeof(IDistributedCache), typeof(StoreCache))]
    [InlineData(typeof(IDistributedLockProvider), typeof(GossipLockProvider))]
    [InlineData(typeof(IDistributedSemaphoreProvider), typeof(GossipLockProvider))]
    [InlineData(typeof(IDistributedReaderWriterLockProvider), typeof(GossipLockProvider))]
    public async Task Explicit_call_wins_over_earlier_and_later_defaults(Type service, Type expected)
    {
        var services = new ServiceCollection().AddGossip();
        services.TryAddSingleton(service, static _ => new object());
        services.AddGossipDistributedCache().AddGossipDistributedLocks();
        services.TryAddSingleton(service, static _ => new object());

        await using var provider = services.BuildServiceProvider();

        Assert.IsType(expected, provider.GetRequiredService(service));
    }
}
