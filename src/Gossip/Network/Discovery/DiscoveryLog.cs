using Microsoft.Extensions.Logging;

namespace Gossip.Discovery;

/// <summary>Log messages about seed providers.</summary>
internal static partial class DiscoveryLog
{
    [LoggerMessage(40, LogLevel.Warning, "Could not get seeds from {Provider}: {Problem}. The node retries and keeps the provider's previous seeds ({Count}).")]
    public static partial void SeedProviderFailed(ILogger logger, string? provider, string problem, int count);

    [LoggerMessage(41, LogLevel.Information, "The seed provider has recovered: {Provider} returned {Count} seeds.")]
    public static partial void SeedProviderRecovered(ILogger logger, string? provider, int count);

    [LoggerMessage(42, LogLevel.Warning, "A seed from {Provider} was ignored: {Problem}")]
    public static partial void SeedRefused(ILogger logger, string? provider, string problem);

    [LoggerMessage(43, LogLevel.Information, "The list from {Provider} has {Count} seeds. The node tries {Max} of them at a time.")]
    public static partial void TooManySeeds(ILogger logger, string? provider, int count, int max);

    [LoggerMessage(46, LogLevel.Warning, "{Count} seeds from {Provider} were ignored. Only the first few were logged. Check that this is the right list.")]
    public static partial void SeedsRefused(ILogger logger, string? provider, int count);
}
