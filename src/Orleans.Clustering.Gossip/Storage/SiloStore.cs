using System.Globalization;
using Gossip;
using Gossip.Runtime;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Orleans.Clustering.Gossip;

/// <summary>Gives reminders, grain storage and leases access to the cluster's key-value store, through the silo's gossip node.</summary>
internal sealed class SiloStore(IServiceProvider services)
{
    /// <summary>The prefix of all keys that this package writes.</summary>
    public const string KeyPrefix = "orleans/";

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100);

    private readonly SiloNode _silo = services.GetService<SiloNode>()
        ?? throw new OrleansConfigurationException(
            "Gossip reminders, grain storage, streams and leases need a gossip node: call AddGossip() on the silo. "
            + "That does not replace your clustering provider.");

    private volatile string _lastProblem = StartupWaitLogger.VotersAdvice;

    public GossipStore Entries => _silo.Node.Store.Unrestricted;

    public SiloAddress? Silo => _silo.Silo;

    /// <inheritdoc cref="SiloNode.IsFoundThroughOrleans"/>
    public bool IsFoundThroughOrleans => _silo.IsFoundThroughOrleans;

    /// <inheritdoc cref="SiloNode.CanBeFound"/>
    public bool CanBeFound => _silo.CanBeFound;

    public TimeSpan InitializationTimeout => services.GetRequiredService<IOptions<GossipClusteringOptions>>().Value.InitializationTimeout;

    /// <summary>
    /// Waits until the store can be read. A read needs a majority of the voters (the members that hold the store), and the first silos of a cluster
    /// start before that majority exists.
    /// </summary>
    /// <exception cref="GossipClusteringException">The store could not be read in time.</exception>
    public async Task WaitUntilReadableAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var wait = new StartupWaitLogger(services.GetRequiredService<SafeLogger<SiloStore>>(), "the store", DescribeWait);
        await ReadWhenAvailableAsync(token => Entries.GetAsync(KeyPrefix, token), timeout, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Repeats a read until the store answers.</summary>
    /// <exception cref="GossipClusteringException">The store could not be read in time.</exception>
    public async Task<T> ReadWhenAvailableAsync<T>(Func<CancellationToken, Task<T>> read, TimeSpan timeout, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, _silo.Stopping);
        deadline.CancelAfter(timeout);
        CoordinationUnavailableException? lastError = null;
        try
        {
            await _silo.StartAsync(deadline.Token).ConfigureAwait(false);
            while (true)
            {
                try
                {
                    return await read(deadline.Token).ConfigureAwait(false);
                }
                catch (CoordinationUnavailableException e)
                {
                    lastError = e;
                    _lastProblem = e.Message;
                }

                await Task.Delay(RetryPause, TimeProvider.System, deadline.Token).ConfigureAwait(false); // some reads fail immediately
            }
        }
        catch (OperationCanceledException e) when (!cancellationToken.IsCancellationRequested)
        {
            var limit = _silo.Stopping.IsCancellationRequested ? "before the silo stopped" : $"within {timeout}";
            throw new GossipClusteringException(
                $"The cluster's store could not be read {limit}. {lastError?.Message ?? "No node answered."}", StartupWaitLogger.AsCause(lastError) ?? e);
        }
    }

    /// <summary>Formats an entry's version as an Orleans etag or lease token.</summary>
    public static string EtagOf(long version) => version.ToString(CultureInfo.InvariantCulture);

    /// <summary>Parses an etag or lease token. Returns null if the text is not a version number.</summary>
    public static long? VersionOf(string? etag) => long.TryParse(etag, NumberStyles.None, CultureInfo.InvariantCulture, out var version) ? version : null;

    private string? DescribeWait() => _silo.IsWaitingForTable ? null : _lastProblem;
}
