using System.Runtime.CompilerServices;
using Gossip.Primitives;
using Gossip.Swim;
using Gossip.Wire;

namespace Gossip.Runtime;

/// <summary>
/// The identity of a running node. Its id is fixed. Its generation, which distinguishes one start of the node from the next, increases when the node rejoins.
/// </summary>
internal sealed class NodeIdentity
{
    /// <summary>
    /// The upper bound of the random amount that is added to a new generation. Generations count microseconds, so this is about 18 minutes. Two generations
    /// picked from that range are very unlikely to be equal.
    /// </summary>
    private const ulong MaxGenerationJitter = 1UL << 30;

    private StrongBox<NodeInstance> _instance = new();

    public NodeIdentity(NodeId id, NodeEndpoint advertised, ulong clusterHash, DateTimeOffset now)
    {
        Instance = new NodeInstance(id, HybridTimestamp.ToMicros(now));
        Endpoint = advertised;
        ClusterHash = clusterHash;
    }

    /// <summary>The id and the current generation. The field is boxed, because the struct is too large for an atomic write.</summary>
    public NodeInstance Instance
    {
        get => Volatile.Read(ref _instance).Value;
        private set => Volatile.Write(ref _instance, new StrongBox<NodeInstance>(value));
    }

    /// <summary>See <see cref="ClusterMember.Name"/>. Null if the node has no name.</summary>
    public string? Name { get; init; }

    public NodeEndpoint Endpoint { get; }

    public ulong ClusterHash { get; }

    /// <inheritdoc cref="INodeContext.Header"/>
    public PacketHeader Header() => new(PacketHeader.CurrentVersion, PacketKind.Data, KeyId: 0, ClusterHash, Instance);

    /// <summary>
    /// Starts a new generation above all known ones. An earlier run may have used a higher generation that no node has reported. A random amount is therefore
    /// added, so that the node is very unlikely to reuse that generation.
    /// </summary>
    public void AdvanceGeneration(DateTimeOffset now, ulong above, SeededRandom random)
    {
        var next = Math.Max(above, Instance.Generation) + 1 + (random.NextUInt64() % MaxGenerationJitter);
        Instance = Instance with { Generation = Math.Min(Math.Max(HybridTimestamp.ToMicros(now), next), MemberStatement.MaxGeneration) };
    }
}
