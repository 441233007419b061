using System.Net;
using System.Net.Sockets;
using Gossip.Primitives;
using Gossip.Transport;

namespace Gossip.World;

/// <summary>The datagrams and connections between numbered machines, with their faults.</summary>
internal sealed class NodeNetwork(VirtualTime time, SeededRandom random, HappeningCounts counts)
{
    /// <summary>192.0.2.0, which is reserved for examples (RFC 5737). No socket is opened.</summary>
    private const uint FirstAddress = 0xC000_0200;

    /// <summary>The headers of Ethernet, IP and TCP.</summary>
    private const int HeaderBytes = 66;

    private static readonly TimeSpan LongestDelay = TimeSpan.FromMilliseconds(3);

    /// <summary>The time after which Linux repeats the first packet of a connection.</summary>
    private static readonly TimeSpan DialRetry = TimeSpan.FromSeconds(1);

    private readonly Dictionary<int, ProcessTransport> _listening = [];
    private readonly List<(int From, int To)> _cuts = [];
    private readonly HashSet<(int From, int To)> _walls = [];
    private readonly HashSet<int> _gone = [];
    private readonly List<Line> _lines = [];
    private readonly Dictionary<(int Machine, bool IsSending), TimeSpan> _busyUntil = [];

    public VirtualTime Time => time;

    public HappeningCounts Counts => counts;

    /// <summary>Changes the frames that processes write, as an injected bug does.</summary>
    public Func<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>? Rewrite { get; set; }

    /// <summary>The quality of all links, or null for fast ones that take fewer events. It can change, but must be set before the first connection.</summary>
    public LinkQuality? Quality { get; set; }

    /// <summary>The machines whose own links differ from <see cref="Quality"/>.</summary>
    public Dictionary<int, LinkQuality> OwnLinks { get; } = [];

    /// <summary>The bytes that all machines have sent over links with a <see cref="Quality"/>, without TCP's retransmissions.</summary>
    public long BytesSent { get; private set; }

    /// <summary>When a connection has last delivered bytes from one machine to another.</summary>
    public Dictionary<(int From, int To), TimeSpan> DeliveredAt { get; } = [];

    /// <summary>The share of the datagrams that are lost.</summary>
    public double Loss { get; set; }

    /// <summary>Whether the numbers stand for ports on the loopback interface of one machine, and nodes have no options for addresses.</summary>
    public bool IsLaptop { get; set; }

    /// <summary>The ports of a laptop that are forwarded to another machine. They look free, as they are when the forwarder has ended.</summary>
    public HashSet<int> Forwarded { get; } = [];

    /// <summary>The machines whose new connections pass a proxy, so that the two ends see different ports.</summary>
    public HashSet<int> Proxied { get; } = [];

    /// <summary>Whether those proxies dial from the port of their client.</summary>
    public bool ProxiesKeepPorts { get; set; }

    /// <summary>The machines that answer liveness connections as Windows does.</summary>
    public HashSet<int> Windows { get; } = [];

    /// <summary>Whether a cut refuses dials, as a firewall can.</summary>
    public bool Rejects { get; set; }

    public bool RejectsAllPorts { get; set; }

    /// <summary>Whether a dial across a cut, or to a lost machine, fails with "no route to host".</summary>
    public bool ReportsNoRoute { get; set; }

    /// <summary>Whether the bytes behind a healed cut wait for TCP's next retransmission. Otherwise they arrive at once.</summary>
    public bool BacksOff { get; set; }

    /// <summary>The programs that share the IP address of another machine, with that machine. Each has a port of its own.</summary>
    public Dictionary<int, int> Hosts { get; } = [];

    public NodeEndpoint AddressOf(int machine) => machine switch
    {
        _ when IsLaptop => NodeEndpoint.From(IPAddress.Loopback, (ushort)(GossipAddress.DefaultPort + machine - 1)),
        _ when Hosts.TryGetValue(machine, out var host) => NodeEndpoint.FromIpv4(FirstAddress + (uint)host, (ushort)(GossipAddress.DefaultPort + machine - 1)),
        _ => NodeEndpoint.FromIpv4(FirstAddress + (uint)machine, GossipAddress.DefaultPort),
    };

    public bool IsFree(NodeEndpoint address) => !_listening.ContainsKey(MachineOf(address)) || Forwarded.Contains(MachineOf(address));

    public void Listen(ProcessTransport process) => _listening.Add(process.Machine, process);

    public void StopListening(ProcessTransport process) => _ = _listening.GetValueOrDefault(process.Machine) == process && _listening.Remove(process.Machine);

    /// <summary>Ends a process: its connections close, and dials to it are refused.</summary>
    public void Remove(ProcessTransport process)
    {
        StopListening(process);
        foreach (var end in _lines.SelectMany(static line => new[] { line.Near, line.Far }).Where(end => end.Owner == process))
        {
            end.Dispose();
        }
    }

    /// <summary>Takes a machine away for good, so that packets to it get no answer at all.</summary>
    public void Retire(int machine) => _gone.Add(machine);

    /// <summary>Drops all packets from one machine to another without an error. The bytes of a connection arrive after the cut. Cuts can overlap.</summary>
    public void Cut(int from, int to) => _cuts.Add((from, to));

    public bool IsCut(int from, int to) => _cuts.Contains((from, to)) || _gone.Contains(to);

    /// <summary>One machine cannot dial the other one, as through a firewall or NAT. Connections in the other direction still work.</summary>
    public void Wall(int from, int to)
    {
        _walls.Add((from, to));
        Break(from, to);
    }

    public void RemoveWalls() => _walls.Clear();

    /// <summary>Breaks the connections that one machine has dialled to another.</summary>
    public void Break(int from, int to) =>
        _lines.FindAll(line => (line.Near.Owner.Machine, line.Far.Owner.Machine) == (from, to)).ForEach(static line => line.Break());

    /// <summary>A firewall forgets all open connections, and drops their packets from now on. New connections and datagrams pass.</summary>
    public void ForgetConnections() => _lines.ForEach(static line => line.Forget());

    public List<Line> LinesOf(int machine) => _lines.FindAll(line => line.Near.Owner.Machine == machine || line.Far.Owner.Machine == machine);

    public void Heal(int from, int to)
    {
        _cuts.Remove((from, to));
        _lines.ForEach(static line => line.Release());
    }

    public void Heal()
    {
        _cuts.Clear();
        _lines.ForEach(static line => line.Release());
    }

    /// <summary>Draws the time that bytes take to arrive.</summary>
    public TimeSpan Delay(int from, int to) => (OwnLinks.GetValueOrDefault(from) ?? OwnLinks.GetValueOrDefault(to) ?? Quality) is { } link
        ? link.RoundTrip * (0.45 + (random.NextDouble() / 10))
        : TimeSpan.FromTicks(1 + random.NextTicks(LongestDelay.Ticks));

    public bool LosesPacket(int from, int to) =>
        Quality is { } link && random.NextDouble() < (OwnLinks.GetValueOrDefault(from) ?? OwnLinks.GetValueOrDefault(to) ?? link).Loss;

    /// <summary>Gives a packet its share of both machines' bandwidth. Returns the time until it has passed.</summary>
    public TimeSpan Occupy(int from, int to, int bytes)
    {
        if (Quality is not { } link)
        {
            return TimeSpan.Zero;
        }

        BytesSent += bytes + HeaderBytes;
        return new (int Machine, bool IsSending)[] { (from, true), (to, false) }.Max(cable =>
        {
            var start = new[] { time.Now, _busyUntil.GetValueOrDefault(cable) }.Max();
            _busyUntil[cable] = start + OwnLinks.GetValueOrDefault(cable.Machine, link).TimeToSend(bytes + HeaderBytes);
            return _busyUntil[cable] - time.Now;
        });
    }

    /// <summary>Breaks one of the connections. Bytes on their way are lost.</summary>
    public void BreakOne()
    {
        _lines.RemoveAll(static line => line.IsOver);
        if (_lines.Count > 0)
        {
            counts.Count(Happening.Broken);
            _lines[random.Next(_lines.Count)].Break();
        }
    }

    /// <summary>Sends a datagram. Its sender never learns of a loss.</summary>
    public bool Send(int from, NodeEndpoint to, byte[] datagram)
    {
        var queueing = Occupy(from, MachineOf(to), datagram.Length);
        if (!IsCut(from, MachineOf(to)) && random.NextDouble() >= Loss && !LosesPacket(from, MachineOf(to)))
        {
            time.After(queueing + Delay(from, MachineOf(to)), () => _listening.GetValueOrDefault(MachineOf(to))?.Receive(AddressOf(from), datagram));
        }

        return true;
    }

    public async ValueTask<IByteLink> DialAsync(ProcessTransport from, NodeEndpoint address, bool isMarked, CancellationToken cancellationToken)
    {
        var to = MachineOf(address);
        while (!Rejects && (IsCut(from.Machine, to) || IsCut(to, from.Machine) || _walls.Contains((from.Machine, to))))
        {
            counts.Count(Happening.DialLost);
            await Task.Delay(DialRetry, from.Time, cancellationToken);
            DemandRoute(from.Machine, to);
        }

        while (LosesPacket(from.Machine, to) || LosesPacket(to, from.Machine)) // the first packet, or its answer
        {
            await Task.Delay(DialRetry, from.Time, cancellationToken);
        }

        await Task.Delay(TimeSpan.FromMilliseconds(1) + Delay(from.Machine, to) + Delay(to, from.Machine), from.Time, cancellationToken);
        if (from.IsUnplugged || (Rejects && IsCut(from.Machine, to)) || !_listening.TryGetValue(to, out var listener))
        {
            counts.Count(Happening.DialRefused);
            throw new SocketException((int)SocketError.ConnectionRefused);
        }

        var line = new Line(this, from, listener, isMarked);
        _lines.RemoveAll(static line => line.IsOver);
        _lines.Add(line);
        counts.Count(Happening.Connected);
        listener.Accept(line.Far);
        return line.Near;
    }

    /// <summary>Tries any port of a machine. A firewall that <see cref="Rejects"/> forgets only the gossip port.</summary>
    public async Task CheckPortAsync(ProcessTransport from, IPEndPoint port, CancellationToken cancellationToken)
    {
        var to = MachineOf(NodeEndpoint.From(port));
        DemandRoute(from.Machine, to);
        var isCut = IsCut(from.Machine, to) || IsCut(to, from.Machine);
        await Task.Delay(_gone.Contains(to) || (isCut && !Rejects) ? Timeout.InfiniteTimeSpan : TimeSpan.FromMilliseconds(2), from.Time, cancellationToken);
        if (!_listening.ContainsKey(to) || (isCut && (port.Port == GossipAddress.DefaultPort || RejectsAllPorts)))
        {
            throw new SocketException((int)SocketError.ConnectionRefused);
        }
    }

    private void DemandRoute(int from, int to)
    {
        if (ReportsNoRoute && IsCut(from, to))
        {
            throw new SocketException((int)SocketError.HostUnreachable);
        }
    }

    private int MachineOf(NodeEndpoint address)
    {
        var byPort = address.Port - GossipAddress.DefaultPort + 1;
        return IsLaptop || Hosts.ContainsKey(byPort) ? byPort : (int)(address.Ipv4Bits - FirstAddress);
    }
}
