using System.Diagnostics.Metrics;
using Gossip.Caching;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.World;

/// <summary>Bugs to inject, which show that the checks can fail.</summary>
internal static class CacheBugs
{
    public static SortedDictionary<string, Action<IServiceCollection>> All { get; } = new(StringComparer.Ordinal)
    {
        ["skipped-copy"] = Ignore(static request => request is { Operation: Operation.Copy, Partition: < 32 }),
        ["skipped-removal"] = Ignore(
            static request => request is { Operation: Operation.Write, Items: [{ Key: [CacheKeyPrefixes.Distributed, ..], Value: null }] }),
        ["skipped-invalidation"] = Ignore(static request => request.Operation == Operation.Invalidate),
        ["second-cache"] = static services => services.PostConfigure<GossipCacheOptions>(static options => options.AllowStaleValues = true),
        ["long-lease"] = Replace(static node => node.Options.BindAddress!.Contains(".1:", StringComparison.Ordinal) ? new SlowClock(node.Time) : node.Time),
    };

    private static Action<IServiceCollection> Ignore(Func<CacheRequest, bool> isIgnored) => Replace(node =>
    {
        node.Messages.Use((context, next, token) =>
            context.Type is CacheWire.QuickType or CacheWire.BulkType && CacheRequest.TryRead(context.ReadBytes().Span, out var request) && isIgnored(request)
                ? new(CacheWire.Encode(CacheReply.Done))
                : next(context, token));
        return node.Time;
    });

    private static Action<IServiceCollection> Replace(Func<GossipNode, TimeProvider> prepare) => services => services.AddSingleton(provider =>
    {
        var (node, meter) = (provider.GetRequiredService<GossipNode>(), provider.GetRequiredService<IMeterFactory>().Create("Gossip"));
        return new CacheNode(node, new(), application: "", long.MaxValue, meter, NullLogger.Instance, prepare(node));
    });

    /// <summary>Runs at a tenth of the speed, so its node's lease outlasts the wait of the others.</summary>
    private sealed class SlowClock(TimeProvider time) : TimeProvider
    {
        public override long TimestampFrequency => time.TimestampFrequency;

        public override long GetTimestamp() => time.GetTimestamp() / 10;

        public override DateTimeOffset GetUtcNow() => time.GetUtcNow();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            time.CreateTimer(callback, state, dueTime, period);
    }
}
