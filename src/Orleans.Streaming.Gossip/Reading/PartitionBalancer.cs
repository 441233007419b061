using Gossip;
using Gossip.Silos;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Clustering.Gossip;
using Orleans.Streams;

namespace Orleans.Streaming.Gossip;

/// <summary>Shares a provider's partitions among the silos that have it, by rendezvous hashing.</summary>
/// <remarks>Silos need not agree on who is there. A partition's true owner finds itself the owner among any silos that it knows.</remarks>
internal sealed class PartitionBalancer(string provider, IServiceProvider services) : IStreamQueueBalancer
{
    private readonly GossipNode _node = services.GetRequiredService<GossipNode>();
    private readonly IClusterMembershipService _membership = services.GetRequiredService<IClusterMembershipService>();
    private readonly string _announcement = StreamReaderMetadata.KeyOf(provider);
    private readonly RolloutPartitionSelector _rollout = new(provider, services);
    private readonly Lock _gate = new();
    private volatile IStreamQueueBalanceListener? _listener;
    private volatile IStreamQueueMapper? _mapper;
    private volatile int[] _partitions = [];

    public async Task Initialize(IStreamQueueMapper queueMapper)
    {
        _mapper = queueMapper;
        await _rollout.InitializeAsync().ConfigureAwait(false);
        Choose();
    }

    public Task Shutdown() => Task.CompletedTask;

    public IEnumerable<QueueId> GetMyQueues() => [.. _mapper!.GetAllQueues().Where(queue => _partitions.Contains((int)queue.GetNumericId()))];

    /// <summary>Only Orleans' manager of the agents subscribes.</summary>
    public bool SubscribeToQueueDistributionChangeEvents(IStreamQueueBalanceListener observer) => Interlocked.Exchange(ref _listener, observer) != observer;

    public bool UnSubscribeFromQueueDistributionChangeEvents(IStreamQueueBalanceListener observer) =>
        Interlocked.CompareExchange(ref _listener, null, observer) == observer;

    /// <summary>Follows each change of Orleans' membership. Until two silos have both seen one, they deliver the same events.</summary>
    public async Task FollowMembershipAsync(CancellationToken stop)
    {
        await foreach (var _ in _membership.MembershipUpdates.WithCancellation(stop).ConfigureAwait(false))
        {
            await UpdateAsync().ConfigureAwait(false);
        }
    }

    /// <summary>Follows what gossip says of the silos.</summary>
    public async Task LookAsync(CancellationToken cancellationToken)
    {
        await UpdateAsync().ConfigureAwait(false);
        await _rollout.LookForUnreadAsync(ListOwned, cancellationToken).ConfigureAwait(false);
    }

    private async Task UpdateAsync()
    {
        if (_listener is { } listener && Choose())
        {
            await listener.QueueDistributionChangeNotification().ConfigureAwait(false);
        }
    }

    /// <summary>Returns whether the partitions have changed.</summary>
    private bool Choose()
    {
        lock (_gate)
        {
            var before = _partitions;
            _partitions = _rollout.Adjust(ListOwned());
            return !before.SequenceEqual(_partitions);
        }
    }

    private int[] ListOwned()
    {
        var membership = _membership.CurrentSnapshot;
        var others = _node.View.Present.Where(member => !member.IsLocal && member.SystemMetadata.ContainsKey(_announcement) && IsActive(member)).ToList();
        return [.. Enumerable.Range(0, Partitions.Count).Where(partition => IsOwner(partition, others))];

        bool IsActive(global::Gossip.ClusterMember member) =>
            SiloAddressMetadata.SiloOf(member) is { } silo && membership.GetSiloStatus(silo) == SiloStatus.Active;
    }

    private bool IsOwner(int partition, List<global::Gossip.ClusterMember> others)
    {
        var own = WeightOf(_node.View.Local);
        return others.TrueForAll(other => WeightOf(other) <= own);

        uint WeightOf(global::Gossip.ClusterMember silo) => StableHash.ComputeHash($"{provider}/{partition}/{silo.Id}");
    }
}
