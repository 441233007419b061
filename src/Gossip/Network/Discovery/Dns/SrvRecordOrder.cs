namespace Gossip.Discovery;

/// <summary>The order in which to try the targets of SRV records (RFC 2782).</summary>
internal static class SrvRecordOrder
{
    /// <summary>Lower priorities come first. Within a priority, a higher weight makes a record more likely to come first, and weight 0 rarely does.</summary>
    /// <param name="services">The records.</param>
    /// <param name="rankOf">Gets the priority and weight of a record.</param>
    /// <param name="nextRandom">Returns a random number that is at least 0 and less than its argument.</param>
    public static IEnumerable<T> Sort<T>(IEnumerable<T> services, Func<T, (int Priority, int Weight)> rankOf, Func<int, int> nextRandom)
    {
        foreach (var group in services.GroupBy(record => rankOf(record).Priority).OrderBy(static group => group.Key))
        {
            List<T> rest = [.. group.OrderBy(record => rankOf(record).Weight)];
            while (rest.Count > 0)
            {
                var left = nextRandom(rest.Sum(record => rankOf(record).Weight) + 1);
                var index = rest.FindIndex(record => (left -= rankOf(record).Weight) <= 0);
                yield return rest[index];
                rest.RemoveAt(index);
            }
        }
    }
}
