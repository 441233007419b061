using System.Net;
using System.Security.Cryptography;
using Gossip.Primitives;
using Gossip.Transport;

namespace Gossip.Discovery;

/// <summary>
/// Resolves SRV records and host names by querying DNS servers directly, because .NET has no API for SRV records.
/// Each lookup asks a server, because an old list of all nodes could start a second cluster.
/// </summary>
/// <remarks>
/// The NuGet package DnsClient 1.8.0 cannot replace this class, because it fails two of this class's tests. First, it ignores search domains: it asks for
/// <c>short</c>, but never for <c>short.example</c>. Second, it is vulnerable to forged datagrams. A datagram with a wrong id aborts the lookup with a
/// <c>DnsXidMismatchException</c> before the real answer arrives. A datagram with the right id but the records of another name is accepted as the answer.
/// </remarks>
/// <param name="settings">Gets the servers and search domains. It is called for each lookup.</param>
/// <param name="time">The clock for timeouts.</param>
/// <param name="randomSeed">The random seed for ordering SRV records of equal priority.</param>
internal sealed class DnsClient(Func<DnsSettings> settings, TimeProvider time, ulong randomSeed)
{
    private readonly Lock _gate = new();
    private readonly SeededRandom _random = new(randomSeed);

    /// <summary>Resolves an SRV name to its targets, in the order in which to try them.</summary>
    /// <exception cref="LookupException">The service does not exist, or no server answered.</exception>
    public async Task<IReadOnlyList<ServiceTarget>> FindServiceAsync(string name, CancellationToken cancellationToken)
    {
        var (answer, response) = await SearchAsync(name, DnsType.Srv, cancellationToken).ConfigureAwait(false);
        List<DnsRecord> ordered;
        lock (_gate)
        {
            ordered = [.. DnsAnswer.OrderByPriorityAndWeight(answer.Records, _random.Next)];
        }

        return ordered.Count > 0
            ? [.. ordered.Select(record => new ServiceTarget(record.Target!, record.Service.Port, DnsAnswer.AddressesOf(record.Target!, response)))]
            : throw new LookupException("the SRV record says that the domain does not offer this service") { IsDenial = true };
    }

    /// <summary>Resolves a host to its addresses.</summary>
    /// <exception cref="LookupException">The host has no address, or no server answered.</exception>
    public async Task<IPAddress[]> FindHostAsync(string name, CancellationToken cancellationToken)
    {
        var lookups = new[] { ResolveAddressesAsync(name, DnsType.A, cancellationToken), ResolveAddressesAsync(name, DnsType.Aaaa, cancellationToken) };
        await ((Task)Task.WhenAll(lookups)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancellationToken.ThrowIfCancellationRequested();
        IPAddress[] found = [.. lookups.Where(static lookup => lookup.IsCompletedSuccessfully).SelectMany(static lookup => lookup.Result)];
        return found.Length > 0 ? found : await lookups[0].ConfigureAwait(false);
    }

    private async Task<IPAddress[]> ResolveAddressesAsync(string name, DnsType type, CancellationToken cancellationToken)
    {
        var (answer, _) = await SearchAsync(name, type, cancellationToken).ConfigureAwait(false);
        return [.. answer.Records.Select(static record => record.Address!)];
    }

    /// <summary>
    /// Tries the name with each search domain. If no server answers, the remaining domains are skipped, because those queries would time out, too.
    /// </summary>
    private async Task<(DnsAnswer Answer, DnsResponse Response)> SearchAsync(string name, DnsType type, CancellationToken cancellationToken)
    {
        var currentSettings = settings();
        var problem = "";
        var isDenial = true;
        foreach (var candidate in currentSettings.Candidates(name))
        {
            var (answer, response) = await QueryFollowingAliasesAsync(new DnsQuestion(candidate, type), currentSettings, cancellationToken)
                .ConfigureAwait(false);
            if (answer.Records.Count > 0)
            {
                return (answer, response);
            }

            isDenial &= response.Code is DnsCode.NoSuchName or DnsCode.NoError;
            problem = response.Code switch
            {
                DnsCode.NoSuchName => problem.Length > 0 ? problem : "there is no such name",
                DnsCode.NoError => $"'{answer.Owner}' exists, but has no {Describe(type)} record",
                var code => $"the DNS server answered {code}",
            };
        }

        throw new LookupException(problem) { IsDenial = isDenial };
    }

    /// <summary>Asks a question. If the answer is an alias without the records of its target, asks again for that target.</summary>
    private async Task<(DnsAnswer Answer, DnsResponse Response)> QueryFollowingAliasesAsync(
        DnsQuestion question, DnsSettings currentSettings, CancellationToken cancellationToken)
    {
        for (var hops = 0; ; hops++)
        {
            var response = await QueryAsync(question, currentSettings, cancellationToken).ConfigureAwait(false);
            var answer = DnsAnswer.FromResponse(response);
            if (answer.Records.Count > 0 || answer.Owner == question.Name)
            {
                return (answer, response);
            }

            if (hops == DnsAnswer.MaxAliases)
            {
                throw new LookupException($"the name leads to a chain of more than {DnsAnswer.MaxAliases} aliases");
            }

            question = question with { Name = answer.Owner };
        }
    }

    private async Task<DnsResponse> QueryAsync(DnsQuestion question, DnsSettings currentSettings, CancellationToken cancellationToken)
    {
        var exchange = new DnsExchange(question, currentSettings, NextId);
        await DnsSocket.RunAsync(exchange, question, currentSettings.Timeout, time, cancellationToken).ConfigureAwait(false);
        return exchange.Response ?? exchange.ErrorResponse ?? throw new LookupException($"no DNS server answered ({exchange.Problem})");
    }

    private static string Describe(DnsType type) => type == DnsType.Srv ? "SRV" : "address";

    private static ushort NextId() => (ushort)RandomNumberGenerator.GetInt32(ushort.MaxValue + 1);
}
