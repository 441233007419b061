using Gossip;
using Orleans.LeaseProviders;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Orleans' leases in the cluster's store: entries that end by themselves. The version of the entry is the token. The store may keep an entry longer than its
/// time to live, but never shorter. The holder measures that time from before it sent its request. So no two silos hold a lease at the same time.
/// </summary>
internal sealed class GossipLeaseProvider(SiloStore store) : ILeaseProvider
{
    public Task<AcquireLeaseResult[]> Acquire(string category, LeaseRequest[] leaseRequests) =>
        Task.WhenAll(leaseRequests.Select(lease => HoldAsync(category, lease.ResourceKey, lease.Duration, new SetOptions { IfAbsent = true }, ResponseCode.LeaseNotAvailable)));

    public Task<AcquireLeaseResult[]> Renew(string category, AcquiredLease[] aquiredLeases) =>
        Task.WhenAll(aquiredLeases.Select(lease => HoldAsync(category, lease.ResourceKey, lease.Duration, new SetOptions { IfVersion = VersionOf(lease) }, ResponseCode.InvalidToken)));

    public Task Release(string category, AcquiredLease[] aquiredLeases) => Task.WhenAll(aquiredLeases.Select(lease => store.Entries.DeleteAsync(KeyOf(category, lease.ResourceKey), VersionOf(lease))));

    private static string KeyOf(string category, string resource) => $"{SiloStore.Root}leases/{Uri.EscapeDataString(category)}/{resource}";

    /// <summary>The version of a lease. No entry has version 0, so a token of another provider never matches.</summary>
    private static long VersionOf(AcquiredLease lease) => SiloStore.VersionOf(lease.Token) ?? 0;

    private async Task<AcquireLeaseResult> HoldAsync(string category, string resource, TimeSpan duration, SetOptions condition, ResponseCode refusal)
    {
        var start = TimeProvider.System.GetUtcNow().UtcDateTime;
        try
        {
            var entry = await store.Entries.SetAsync(KeyOf(category, resource), MessagePayload.FromText($"{store.Silo}"), condition with { TimeToLive = duration }).ConfigureAwait(false);
            return entry is null
                ? new AcquireLeaseResult(new AcquiredLease(resource), refusal, failureException: null)
                : new AcquireLeaseResult(new AcquiredLease(resource, duration, SiloStore.EtagOf(entry.Version), start), ResponseCode.OK, failureException: null);
        }
        catch (GossipException e)
        {
            return new AcquireLeaseResult(new AcquiredLease(resource), ResponseCode.TransientFailure, e);
        }
    }
}
