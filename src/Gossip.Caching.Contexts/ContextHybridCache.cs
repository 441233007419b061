using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Logging;

namespace Gossip.Caching;

/// <summary>
/// Adds the factories that get a <see cref="HybridCacheEntryContext"/>. Their default implementation keeps no local copy of what it reads, and stores a
/// computed value even if it has been removed meanwhile.
/// </summary>
internal sealed class ContextHybridCache(ClusterCache cache, LocalCopies copies, HybridValues values, HybridCacheOptions defaults, ILogger logger)
    : GossipHybridCache(cache, copies, values, defaults, logger)
{
    private readonly HybridCacheEntryOptions? _defaults = defaults.DefaultEntryOptions;

    public override ValueTask<T> GetOrCreateAsync<TState, T>(
        string key,
        TState state,
        Func<TState, HybridCacheEntryContext, CancellationToken, ValueTask<T>> factory,
        HybridCacheEntryOptions? options = null,
        IEnumerable<string>? tags = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(factory);
        return GetOrLoadAsync(
            key,
            (State: state, Factory: factory, Context: new HybridCacheEntryContext(WithDefaults(options))),
            static (call, token) => call.Factory(call.State, call.Context, token),
            static call => ChangedOptions(call.Context),
            options,
            tags,
            cancellationToken);
    }

    private static HybridCacheEntryOptions? ChangedOptions(HybridCacheEntryContext context) => context.Revision == 0
        ? null
        : new() { Expiration = context.Expiration, LocalCacheExpiration = context.LocalCacheExpiration, Flags = context.Flags };

    private HybridCacheEntryOptions? WithDefaults(HybridCacheEntryOptions? options) => options is null || _defaults is null
        ? options ?? _defaults
        : new()
        {
            Expiration = options.Expiration ?? _defaults.Expiration,
            LocalCacheExpiration = options.LocalCacheExpiration ?? _defaults.LocalCacheExpiration,
            LocalSize = options.LocalSize ?? _defaults.LocalSize,
            Flags = options.Flags ?? _defaults.Flags,
        };
}
