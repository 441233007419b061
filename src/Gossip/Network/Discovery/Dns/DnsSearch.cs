using System.ComponentModel;
using System.Net;
using Gossip.Transport;

namespace Gossip.Discovery;

internal delegate Task<DnsResult<T>> DnsQuery<T>(DnsResolver resolver, string name, CancellationToken cancellationToken);

/// <summary>
/// Adds what <see cref="DnsResolver"/> lacks: search domains, aliases whose records are missing, and a timeout for each server. It would wait 9 s for a
/// silent server before it asks the next.
/// </summary>
internal sealed class DnsSearch(DnsSettings settings, TimeProvider time, CancellationToken cancellationToken)
{
    /// <summary>A longer chain is a loop or a mistake.</summary>
    private const int MaxAliases = 8;

    /// <summary>Tries the name with each search domain. If no server answers, the others are skipped, because they would time out too.</summary>
    /// <exception cref="LookupException">There is no such record, or no server answered.</exception>
    public async Task<IReadOnlyList<T>> FindAsync<T>(string name, string kind, DnsQuery<T> query)
    {
        var problem = "";
        var isDenial = true;
        foreach (var candidate in settings.Candidates(name))
        {
            var (owner, result) = await FollowAliasesAsync(candidate, query).ConfigureAwait(false);
            if (result.Records.Count > 0)
            {
                return result.Records;
            }

            isDenial &= IsAnswer(result.ResponseCode);
            problem = result.ResponseCode switch
            {
                DnsResponseCode.NxDomain => problem.Length > 0 ? problem : "there is no such name",
                DnsResponseCode.NoError => $"'{owner}' exists, but has no {kind} record",
                var code => $"the DNS server answered {code}",
            };
        }

        throw new LookupException(problem) { IsDenial = isDenial };
    }

    private static bool IsAnswer(DnsResponseCode code) => code is DnsResponseCode.NoError or DnsResponseCode.NxDomain;

    /// <summary>The resolver hides the alias in an answer, so an empty answer needs a second question.</summary>
    private async Task<(string Owner, DnsResult<T> Result)> FollowAliasesAsync<T>(string name, DnsQuery<T> query)
    {
        for (var aliases = 0; aliases <= MaxAliases; aliases++)
        {
            var result = await AskAsync(name, query).ConfigureAwait(false);
            if (result is not { ResponseCode: DnsResponseCode.NoError, Records.Count: 0 })
            {
                return (name, result);
            }

            var alias = await AskAsync(name, static (resolver, full, token) => resolver.ResolveCNameAsync(full, token)).ConfigureAwait(false);
            if (alias.Records.Count == 0)
            {
                return (name, result);
            }

            name = DnsSettings.Normalize(alias.Records[0].CanonicalName);
        }

        throw new LookupException($"the name leads to a chain of more than {MaxAliases} aliases");
    }

    private async Task<DnsResult<T>> AskAsync<T>(string name, DnsQuery<T> query)
    {
        DnsResult<T>? refusal = null;
        InvalidDataException? unreadable = null;
        List<string> problems = [];
        foreach (var server in Enumerable.Repeat(settings.Servers, settings.Attempts).SelectMany(static servers => servers))
        {
            using var timeout = new CancellationTokenSource(settings.Timeout, time);
            using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellationToken);
            try
            {
                using var resolver = new DnsResolver(new() { Servers = [server] });
                var result = await query(resolver, name, linked.Token).ConfigureAwait(false);
                if (IsAnswer(result.ResponseCode))
                {
                    return result;
                }

                refusal = result;
            }
            catch (Exception e) when (e is OperationCanceledException or TimeoutException)
            {
                cancellationToken.ThrowIfCancellationRequested();
                problems.Add($"{server}: it did not answer in time");
            }
            catch (InvalidDataException e)
            {
                unreadable = e;
                problems.Add($"{server}: its answer is damaged, or is a datagram above 512 bytes. Put a server that sends those by TCP into DnsServers");
            }
            catch (Exception e) when (e is Win32Exception or IOException or ArgumentException)
            {
                problems.Add($"{server}: {e.Message}");
            }
        }

        return unreadable is null && refusal is { } last
            ? last
            : throw new LookupException($"no DNS server answered ({string.Join("; ", problems.Distinct(StringComparer.Ordinal))})", unreadable);
    }
}
