using Gossip.Primitives;
using Gossip.Transport;

namespace Gossip.Testing;

/// <summary>
/// An in-process network that lets tests and experiments run nodes without sockets. It delivers packets at once, on the thread pool. Links can be
/// cut, and a share of the datagrams can be dropped.
/// </summary>
internal sealed class InMemoryNetwork(int seed = 0) : IVirtualNetwork
{
    private readonly Lock _gate = new();
    private readonly Random _random = new(seed);
    private readonly Dictionary<NodeEndpoint, InMemoryTransport> _nodes = [];
    private readonly HashSet<(NodeEndpoint From, NodeEndpoint To)> _cuts = [];
    private long _lastId;
    private int _inFlight;

    /// <summary>The number of packets that have been sent but not handled yet.</summary>
    public int InFlight => Volatile.Read(ref _inFlight);

    /// <summary>The share of datagrams that are dropped, from 0 to 1. Default: 0.</summary>
    public double DropRate { get; set; }

    /// <exception cref="GossipBindException">The endpoint is already in use.</exception>
    public InMemoryTransport Bind(NodeEndpoint endpoint, bool streamOnly = false)
    {
        var transport = new InMemoryTransport(this, endpoint, streamOnly);
        lock (_gate)
        {
            return _nodes.TryAdd(endpoint, transport)
                ? transport
                : throw new GossipBindException($"Cannot listen at {endpoint}: it is already in use. Choose another endpoint.");
        }
    }

    ITransport IVirtualNetwork.Bind(NodeEndpoint endpoint, bool streamOnly) => Bind(endpoint, streamOnly);

    /// <summary>Drops all packets between two nodes, and breaks their connections.</summary>
    public void Cut(NodeEndpoint one, NodeEndpoint other)
    {
        InMemoryTransport? node;
        lock (_gate)
        {
            _cuts.Add((one, other));
            _cuts.Add((other, one));
            node = _nodes.GetValueOrDefault(one);
        }

        node?.Break(other);
    }

    public void Heal(NodeEndpoint one, NodeEndpoint other)
    {
        lock (_gate)
        {
            _cuts.Remove((one, other));
            _cuts.Remove((other, one));
        }
    }

    public void HealAll()
    {
        lock (_gate)
        {
            _cuts.Clear();
        }
    }

    /// <summary>Simulates a crash of a node's process: its connections break, and nothing that it sends arrives.</summary>
    public void SimulateCrash(NodeEndpoint endpoint)
    {
        InMemoryTransport? node;
        lock (_gate)
        {
            _nodes.Remove(endpoint, out node);
        }

        node?.BreakAll();
    }

    /// <summary>Gets the node that receives a packet, or null when there is none, the link is cut or the sender has crashed.</summary>
    public InMemoryTransport? Route(InMemoryTransport from, NodeEndpoint to)
    {
        lock (_gate)
        {
            return _nodes.GetValueOrDefault(from.LocalEndpoint) != from || _cuts.Contains((from.LocalEndpoint, to)) ? null : _nodes.GetValueOrDefault(to);
        }
    }

    public bool IsCut(NodeEndpoint from, NodeEndpoint to)
    {
        lock (_gate)
        {
            return _cuts.Contains((from, to));
        }
    }

    public void CountSent() => Interlocked.Increment(ref _inFlight);

    public void CountHandled() => Interlocked.Decrement(ref _inFlight);

    public bool ShouldDropDatagram()
    {
        lock (_gate)
        {
            return _random.NextDouble() < DropRate;
        }
    }

    public long NextId() => Interlocked.Increment(ref _lastId);

    public void Remove(InMemoryTransport node)
    {
        lock (_gate)
        {
            if (_nodes.GetValueOrDefault(node.LocalEndpoint) == node)
            {
                _nodes.Remove(node.LocalEndpoint);
            }
        }
    }
}
