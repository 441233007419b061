using System.Net;
using System.Net.Sockets;
using Gossip.Primitives;
using Gossip.Transport;

namespace Gossip.Discovery;

/// <summary>Resolves SRV records and host names. Each lookup asks a server, because an old list of all nodes could start a second cluster.</summary>
/// <param name="settings">Gets the servers and search domains. It is called for each lookup.</param>
/// <param name="time">The clock for timeouts.</param>
/// <param name="randomSeed">The random seed for ordering SRV records of equal priority.</param>
internal sealed class DnsClient(Func<DnsSettings> settings, TimeProvider time, ulong randomSeed)
{
    private readonly Lock _gate = new();
    private readonly SeededRandom _random = new(randomSeed);

    /// <summary>Resolves an SRV name to its targets, in the order in which to try them.</summary>
    /// <exception cref="LookupException">The service does not exist, or no server answered.</exception>
    public async Task<IReadOnlyList<SrvTarget>> FindServiceAsync(string name, CancellationToken cancellationToken)
    {
        var search = new DnsSearch(settings(), time, cancellationToken);
        var records = await search.FindAsync(name, "SRV", static (resolver, full, token) => resolver.ResolveSrvAsync(full, token)).ConfigureAwait(false);
        var offered = records.Where(static record => record.Target is not ("" or "."));
        List<SrvRecord> ordered;
        lock (_gate)
        {
            ordered = [.. SrvRecordOrder.Sort(offered, static record => (record.Priority, record.Weight), _random.Next)];
        }

        return ordered.Count > 0
            ? ordered.ConvertAll(static record => new SrvTarget(DnsSettings.Normalize(record.Target), record.Port, AddressesOf(record.Addresses)))
            : throw new LookupException("the SRV record says that the domain does not offer this service") { IsDenial = true };
    }

    /// <summary>Resolves a host to its addresses. One family is enough, because some networks drop the questions for the other.</summary>
    /// <exception cref="LookupException">The host has no address, no server answered, or some of its addresses could not be read.</exception>
    public async Task<IPAddress[]> FindHostAsync(string name, CancellationToken cancellationToken)
    {
        var search = new DnsSearch(settings(), time, cancellationToken);
        Task<IReadOnlyList<AddressRecord>>[] lookups = [LookUpAsync(AddressFamily.InterNetwork), LookUpAsync(AddressFamily.InterNetworkV6)];
        await ((Task)Task.WhenAll(lookups)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();

        var unreadable = lookups.FirstOrDefault(static lookup => lookup.Exception?.InnerException is LookupException { InnerException: InvalidDataException });
        var found = AddressesOf(lookups.Where(static lookup => lookup.IsCompletedSuccessfully).SelectMany(static lookup => lookup.Result));
        return found.Length > 0 && unreadable is null ? found : AddressesOf(await (unreadable ?? lookups[0]).ConfigureAwait(false));

        Task<IReadOnlyList<AddressRecord>> LookUpAsync(AddressFamily family) =>
            search.FindAsync(name, "address", (resolver, full, token) => resolver.ResolveAddressesAsync(full, family, token));
    }

    private static IPAddress[] AddressesOf(IEnumerable<AddressRecord> records) => [.. records.Select(static record => record.Address)];
}
