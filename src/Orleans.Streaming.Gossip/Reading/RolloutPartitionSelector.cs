using Gossip;
using Gossip.Primitives;
using Gossip.Silos;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Streams;

namespace Orleans.Streaming.Gossip;

/// <summary>Chooses a silo's partitions while silos of 0.14 run. Those read by Orleans' ring of all silos, so another rule would double events.</summary>
/// <remarks>The ring also gives partitions to silos without the provider. So a partition's owner steps in when its first entry does not move.</remarks>
internal sealed class RolloutPartitionSelector(string provider, IServiceProvider services)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private readonly GossipNode _node = services.GetRequiredService<GossipNode>();
    private readonly int _queues = services.GetOptionsByName<GossipStreamOptions>(provider).Queues;
    private readonly IStreamQueueBalancer _ring = services.GetRequiredService<IStreamQueueBalancer>();
    private readonly string?[] _firstKeys = new string?[Partitions.Count];
    private volatile int[] _unread = [];
    private Instant _nextLook = TimeProvider.System.GetInstant() + Patience;

    /// <summary>Starts Orleans' default balancer.</summary>
    public Task InitializeAsync() => _ring.Initialize(Partitions.CreateMapper(provider, _queues));

    /// <summary>Gets the partitions to read, in ascending order, from those that this silo reads when no silo of 0.14 runs.</summary>
    public int[] Adjust(int[] owned) => StreamReaderMetadata.HasOldSilo(_node.View) ? [.. ListOfRing().Union(_unread.Intersect(owned)).Order()] : owned;

    /// <summary>Only one call at a time.</summary>
    public async Task LookForUnreadAsync(Func<int[]> listOwned, CancellationToken cancellationToken)
    {
        if (!StreamReaderMetadata.HasOldSilo(_node.View))
        {
            _unread = [];
            return;
        }

        if (TimeProvider.System.GetInstant() < _nextLook)
        {
            return;
        }

        _nextLook = TimeProvider.System.GetInstant() + Patience;
        foreach (var partition in listOwned().Except(ListOfRing()).Except(_unread).ToList())
        {
            var answer = await _node.Store.Queues.ListKeysAsync(Partitions.KeyOf(provider, partition), cancellationToken).ConfigureAwait(false);
            var first = answer.Entries.FirstOrDefault()?.Key;
            if (first is not null && first == _firstKeys[partition])
            {
                _unread = [.. _unread, partition];
            }

            _firstKeys[partition] = first;
        }
    }

    private IEnumerable<int> ListOfRing()
    {
        var queues = _ring.GetMyQueues().Select(static queue => (int)queue.GetNumericId()).ToList();
        return Enumerable.Range(0, Partitions.Count).Where(partition => queues.Contains(partition % _queues));
    }
}
