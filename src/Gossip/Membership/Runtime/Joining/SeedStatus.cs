using System.Collections.Concurrent;
using Gossip.Primitives;

namespace Gossip.Runtime;

/// <summary>What the latest lookup of each seed, and the latest join at each of its endpoints, have shown. Thread-safe.</summary>
/// <remarks>
/// A node without stored data cannot tell its first start from a restart behind a partition. So the table and the cache start over only if most seeds have
/// answered: as members, or by showing that no node of this cluster runs there.
/// </remarks>
internal sealed class SeedStatus
{
    /// <summary>A name that DNS denies has no endpoints. A name that got no answer has no entry.</summary>
    private readonly ConcurrentDictionary<string, IReadOnlyList<NodeEndpoint>> _lookups = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<NodeEndpoint, bool> _isVacant = new();

    public void OnResolved(string seed, IReadOnlyList<NodeEndpoint> endpoints) => _lookups[seed] = endpoints;

    public void OnLookupUnanswered(string seed) => _lookups.TryRemove(seed, out _);

    public void OnJoinEnded(NodeEndpoint endpoint, bool isVacant) => _isVacant[endpoint] = isVacant;

    /// <summary>Forgets former seeds, because a provider's list can change without end.</summary>
    public void Retain(IReadOnlyCollection<string> seeds)
    {
        foreach (var former in _lookups.Keys.Except(seeds, StringComparer.Ordinal))
        {
            _lookups.TryRemove(former, out _);
        }

        foreach (var former in _isVacant.Keys.Except(_lookups.Values.SelectMany(static endpoints => endpoints)))
        {
            _isVacant.TryRemove(former, out _);
        }
    }

    /// <summary>Names the seeds that have not answered, if they are at least half of all. Otherwise returns none.</summary>
    /// <param name="seeds">The seeds. A provider that has never answered counts as one.</param>
    /// <param name="self">The address of this node.</param>
    /// <param name="isMember">Whether a member listens at an endpoint.</param>
    public IReadOnlyList<string> FindSilentHalf(IEnumerable<string> seeds, NodeEndpoint self, Func<NodeEndpoint, bool> isMember)
    {
        Dictionary<string, bool> hasAnswered = new(StringComparer.Ordinal);
        foreach (var seed in seeds)
        {
            var endpoints = _lookups.GetValueOrDefault(seed);
            if (endpoints is null or [])
            {
                hasAnswered[seed] = endpoints is not null;
                continue;
            }

            // A machine with an address of each family is one seed.
            var ofOwnFamily = endpoints.Where(endpoint => endpoint.IsIpv4 == self.IsIpv4).ToList();
            foreach (var endpoint in ofOwnFamily.Count > 0 ? ofOwnFamily : endpoints)
            {
                hasAnswered[$"{endpoint}"] = isMember(endpoint) || _isVacant.GetValueOrDefault(endpoint);
            }
        }

        List<string> silent = [.. hasAnswered.Where(static seed => !seed.Value).Select(static seed => UntrustedText.Clean(seed.Key))];
        return 2 * silent.Count >= hasAnswered.Count ? silent : [];
    }
}
