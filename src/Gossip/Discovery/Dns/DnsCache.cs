using Gossip.Primitives;

namespace Gossip.Discovery;

/// <summary>Caches DNS responses until their TTL expires.</summary>
internal sealed class DnsCache
{
    public const int Capacity = 256;

    /// <summary>The longest time that an answer is kept, whatever its TTL.</summary>
    public static readonly TimeSpan MaxTtl = TimeSpan.FromHours(1);

    /// <summary>
    /// The longest time that a negative answer ("does not exist") is kept. It is short, because the nodes of a starting cluster wait for names to appear.
    /// </summary>
    public static readonly TimeSpan MaxNegativeTtl = TimeSpan.FromSeconds(5);

    private readonly Dictionary<DnsQuestion, (DnsResponse Response, Instant Until)> _entries = [];

    public int Count => _entries.Count;

    public DnsResponse? Find(in DnsQuestion question, Instant now)
    {
        if (!_entries.TryGetValue(question, out var entry))
        {
            return null;
        }

        if (now < entry.Until)
        {
            return entry.Response;
        }

        _entries.Remove(question);
        return null;
    }

    public void Add(DnsResponse response, Instant now)
    {
        var ttl = TtlOf(response);
        if (ttl <= TimeSpan.Zero)
        {
            return;
        }

        if (_entries.Count >= Capacity && !_entries.ContainsKey(response.Question))
        {
            _entries.Remove(_entries.MinBy(static entry => entry.Value.Until).Key);
        }

        _entries[response.Question] = (response, now + ttl);
    }

    /// <summary>
    /// Gets how long a response may be cached: its negative TTL if it has no matching records, otherwise the shortest TTL of its records. Additional records
    /// count, because their addresses are used, too.
    /// </summary>
    public static TimeSpan TtlOf(DnsResponse response)
    {
        if (DnsAnswer.FromResponse(response).Records.Count == 0)
        {
            return Min(TimeSpan.FromSeconds(response.NegativeTtl ?? 0), MaxNegativeTtl);
        }

        return Min(TimeSpan.FromSeconds(response.Answers.Concat(response.Additional).Min(static record => record.Ttl)), MaxTtl);
    }

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;
}
