using System.Net;
using System.Net.Sockets;

namespace Gossip.Transport;

/// <summary>Resolves the hosts of URLs with the node's own DNS servers. The URL keeps its host name, so TLS checks that name.</summary>
/// <param name="own">Asks the node's DNS servers.</param>
/// <param name="system">Asks the system's resolver. The URLs of members, and the machine's proxy, can have names that only the system knows.</param>
/// <param name="time">The clock.</param>
internal sealed class UrlHostResolver(HostLookup own, HostLookup system, TimeProvider time)
{
    /// <summary>How long the node's servers may take before the system is asked, too. It is half the timeout of a dial.</summary>
    private static readonly TimeSpan HeadStart = TimeSpan.FromSeconds(1);

    /// <exception cref="SocketException">The host has no address.</exception>
    public async Task<IPAddress[]> ResolveAsync(string host, CancellationToken cancellationToken)
    {
        if (IPAddress.TryParse(host, out var literal))
        {
            return [literal];
        }

        var first = TryAsync(own);
        await ((Task)first.WaitAsync(HeadStart, time, cancellationToken)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        Task<(IPAddress[] Addresses, string? Problem)>[] lookups = first is { IsCompletedSuccessfully: true, Result.Addresses.Length: > 0 }
            ? [first]
            : [first, TryAsync(system)];
        await foreach (var lookup in Task.WhenEach(lookups).ConfigureAwait(false))
        {
            if (await lookup.ConfigureAwait(false) is { Addresses.Length: > 0 } found)
            {
                return found.Addresses;
            }
        }

        var (_, problem) = await first.ConfigureAwait(false);
        throw new SocketException((int)SocketError.HostNotFound, $"The host name '{host}' has no address (the lookup with DnsServers failed: {problem}).");

        async Task<(IPAddress[] Addresses, string? Problem)> TryAsync(HostLookup lookup)
        {
            try
            {
                return (await lookup(host, cancellationToken).ConfigureAwait(false), null);
            }
            catch (Exception error) when (error is SocketException or LookupException)
            {
                return ([], error.Message);
            }
        }
    }
}
