using System.Net;

namespace Gossip.Discovery;

/// <summary>The answer to a DNS question, after following aliases (CNAME records).</summary>
/// <param name="Owner">The name at the end of the alias chain, or the queried name if it is not an alias.</param>
/// <param name="Records">The records of that name, of the requested type.</param>
internal sealed record DnsAnswer(string Owner, IReadOnlyList<DnsRecord> Records)
{
    /// <summary>The largest number of aliases that are followed. A longer chain is a loop or a mistake.</summary>
    public const int MaxAliases = 8;

    /// <summary>Follows the aliases that are in the response.</summary>
    public static DnsAnswer FromResponse(DnsResponse response)
    {
        var owner = response.Question.Name;
        for (var aliases = 0; ; aliases++)
        {
            DnsRecord[] records = [.. response.Answers.Where(record => record.Type == response.Question.Type && record.Name == owner)];
            if (records.Length > 0 || aliases == MaxAliases
                || response.Answers.FirstOrDefault(record => record.Type == DnsType.Cname && record.Name == owner) is not { Target: { } target })
            {
                return new DnsAnswer(owner, records);
            }

            owner = target;
        }
    }

    /// <summary>Gets the addresses of a host from the additional records of a response.</summary>
    public static IPAddress[] AddressesOf(string host, DnsResponse response) =>
        [.. response.Additional.Where(record => record.Address is not null && record.Name == host).Select(static record => record.Address!)];

    /// <summary>Sorts SRV records into the order in which to try their targets.</summary>
    /// <remarks>
    /// The order is that of RFC 2782: lower priorities come first. Records of equal priority are shuffled by weight. A higher weight makes a record more likely
    /// to come first, and a record with weight 0 rarely does. Records with the target "." are dropped, because that target means that the service is not
    /// offered.
    /// </remarks>
    /// <param name="services">The records.</param>
    /// <param name="nextRandom">Returns a random number that is at least 0 and less than its argument.</param>
    public static IEnumerable<DnsRecord> OrderByPriorityAndWeight(IEnumerable<DnsRecord> services, Func<int, int> nextRandom)
    {
        foreach (var group in services
            .Where(static record => record.Target is { Length: > 0 })
            .GroupBy(static record => record.Service.Priority)
            .OrderBy(static group => group.Key))
        {
            List<DnsRecord> rest = [.. group.OrderBy(static record => record.Service.Weight)];
            while (rest.Count > 0)
            {
                var threshold = nextRandom(rest.Sum(static record => record.Service.Weight) + 1);
                var index = 0;
                int sum = rest[0].Service.Weight;
                while (sum < threshold)
                {
                    index++;
                    sum += rest[index].Service.Weight;
                }

                yield return rest[index];
                rest.RemoveAt(index);
            }
        }
    }
}
