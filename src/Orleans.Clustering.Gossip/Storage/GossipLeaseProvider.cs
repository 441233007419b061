using Gossip;
using Orleans.LeaseProviders;

namespace Orleans.Clustering.Gossip;

/// <summary>
/// Stores Orleans' leases as expiring entries in the cluster's key-value store. An entry's version serves as the lease token. Two silos never hold a
/// lease at the same time. The store never expires an entry before its time to live has passed. The holder starts counting that time before it sends its
/// request, so the lease ends for the holder first.
/// </summary>
internal sealed class GossipLeaseProvider(SiloStore store) : ILeaseProvider
{
    public Task<AcquireLeaseResult[]> Acquire(string category, LeaseRequest[] leaseRequests) =>
        Task.WhenAll(
            leaseRequests.Select(lease =>
                WriteLeaseAsync(category, lease.ResourceKey, lease.Duration, new SetOptions { IfAbsent = true }, ResponseCode.LeaseNotAvailable)));

    public Task<AcquireLeaseResult[]> Renew(string category, AcquiredLease[] aquiredLeases) =>
        Task.WhenAll(
            aquiredLeases.Select(lease =>
                WriteLeaseAsync(category, lease.ResourceKey, lease.Duration, new SetOptions { IfVersion = VersionOf(lease) }, ResponseCode.InvalidToken)));

    public Task Release(string category, AcquiredLease[] aquiredLeases) =>
        Task.WhenAll(aquiredLeases.Select(lease => store.Entries.DeleteAsync(KeyOf(category, lease.ResourceKey), VersionOf(lease))));

    private static string KeyOf(string category, string resource) => $"{SiloStore.KeyPrefix}leases/{Uri.EscapeDataString(category)}/{resource}";

    /// <summary>Gets the entry version from a lease's token. A token from another provider maps to 0, which matches no entry.</summary>
    private static long VersionOf(AcquiredLease lease) => SiloStore.VersionOf(lease.Token) ?? 0;

    private async Task<AcquireLeaseResult> WriteLeaseAsync(string category, string resource, TimeSpan duration, SetOptions condition, ResponseCode conflictCode)
    {
        var start = TimeProvider.System.GetUtcNow().UtcDateTime;
        try
        {
            var entry = await store.Entries.SetAsync(
                KeyOf(category, resource), MessagePayload.FromText($"{store.Silo}"), condition with { TimeToLive = duration }).ConfigureAwait(false);
            return entry is null
                ? new AcquireLeaseResult(new AcquiredLease(resource), conflictCode, failureException: null)
                : new AcquireLeaseResult(
                    new AcquiredLease(resource, duration, SiloStore.EtagOf(entry.Version), start), ResponseCode.OK, failureException: null);
        }
        catch (GossipException e)
        {
            return new AcquireLeaseResult(new AcquiredLease(resource), ResponseCode.TransientFailure, e);
        }
    }
}
