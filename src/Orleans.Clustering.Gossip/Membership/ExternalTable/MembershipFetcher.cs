using Gossip.Runtime;
using Microsoft.Extensions.Logging;

namespace Orleans.Clustering.Gossip;

/// <summary>Fetches the membership from the memory of a silo, for a client. Not thread-safe.</summary>
internal sealed partial class MembershipFetcher(IGrainFactory grains, IClusterManifestProvider manifests, SafeLogger<MembershipCopies> logger)
{
    /// <summary>Orleans binds each grain key to one gateway, so another key mostly reaches another silo. Each key can cost each silo an activation.</summary>
    private const int Keys = 8;

    /// <summary>The time after a refusal in which no call is made, because a call filter may log each one.</summary>
    private static readonly TimeSpan RefusalPause = TimeSpan.FromMinutes(1);

    private static readonly GrainType CopyGrain = GrainType.Create(MembershipCopyGrain.TypeName);

    private int _key;
    private long? _refusedAt;
    private MembershipCopy? _latest;

    /// <summary>Whether any silo has the grain.</summary>
    public bool IsOffered => manifests.Current.Silos.Any(static silo => !silo.Key.IsClient && silo.Value.Grains.ContainsKey(CopyGrain));

    private bool IsRefused => _refusedAt is { } time && TimeProvider.System.GetElapsedTime(time) < RefusalPause;

    /// <summary>Gets the latest copy. Returns null if no silo has the grain, or if the call fails.</summary>
    /// <param name="alive">The silos that gossip calls alive. Any other one may be cut off, so the next call avoids it.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    public async Task<MembershipCopy?> FetchAsync(IReadOnlySet<SiloAddress> alive, CancellationToken cancellationToken)
    {
        if (!IsOffered || IsRefused)
        {
            return null;
        }

        var copy = await CallAsync(cancellationToken).ConfigureAwait(false);
        if (copy is null)
        {
            return null;
        }

        if (!alive.Contains(copy.Source))
        {
            ChangeGateway();
        }

        if (_latest is null || !copy.IsBehind(_latest))
        {
            _latest = copy;
        }

        return _latest;
    }

    private async Task<MembershipCopy?> CallAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await grains.GetGrain<IMembershipCopyGrain>(_key).GetAsync().WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            ChangeGateway();
            if (e is not (OrleansException or TimeoutException or OperationCanceledException))
            {
                _refusedAt = TimeProvider.System.GetTimestamp();
            }

            LogNoCopy(e.Message);
            return null;
        }
    }

    private void ChangeGateway() => _key = (_key + 1) % Keys;

    [LoggerMessage(EventId = 39, Level = LogLevel.Debug,
        Message = "No silo returned its membership snapshot. If this continues, the client reads the table through IManagementGrain. {Reason}")]
    private partial void LogNoCopy(string reason);
}
