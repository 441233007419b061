using System.Diagnostics;
using System.Text.Json.Serialization;
using Gossip.Discovery;
using Gossip.Transport;

namespace Gossip;

/// <summary>
/// The options of a node. The defaults are for development: a node listens on loopback only. The first process on a machine takes port 11511 and
/// starts a cluster. Later processes take the next free port and join it.
/// </summary>
public class GossipOptions
{
    /// <summary>The configuration section that hosts read: <c>Gossip</c>.</summary>
    public const string SectionName = "Gossip";

    internal const int DefaultMaxDatagramSize = 1400;
    internal const int DefaultMaxMembers = 16 * 1024;
    internal const int DefaultMaxMetadataBytes = 64 * 1024;
    internal const int DefaultStopSeconds = 10;

    /// <summary>
    /// The name of the cluster, equal on all its nodes. Packets of other clusters are dropped. 1 to 128 characters. Default: <c>default</c>.
    /// </summary>
    public string ClusterName { get; set; } = "default";

    /// <summary>Separates services that use the same cluster name. Equal on all nodes. At most 128 characters. Default: empty.</summary>
    public string ServiceId { get; set; } = "";

    /// <summary>
    /// The identity of the node, which no other node may have and which stays the same over restarts: any name of 1 to 128 characters, such as the
    /// name of the pod or the machine, or a UUID. Default: null. A node with a <see cref="TableOptions.DataDirectory"/> then keeps its identity
    /// there, whatever its address is. Any other node derives it from <see cref="ClusterName"/> and its advertised address.
    /// </summary>
    public string? NodeId { get; set; }

    /// <summary>
    /// The address at which the node listens with UDP and TCP: <c>ip:port</c>, <c>[ipv6]:port</c>, <c>host:port</c> or <c>host</c> (port 11511). Port
    /// 0 stands for any free port, and <c>0.0.0.0</c> or <c>[::]</c> for all addresses of the machine. Default: null, for loopback with port 11511 or
    /// the next free port.
    /// </summary>
    public string? BindAddress { get; set; }

    /// <summary>
    /// The address that other nodes dial, if it differs from the bound one, as in containers and behind NAT. Without a port, or with port 0, it has
    /// the bound port. Default: null, for the bound address. If all addresses are bound, it is the machine's first address that is not loopback.
    /// </summary>
    public string? AdvertiseAddress { get; set; }

    /// <summary>Whether the node is a client, which uses the cluster without being a member. Default: false.</summary>
    /// <remarks>
    /// A client does not listen. It dials members over TCP, learns of the others from one of them, and changes to another when that one fails. It
    /// sends messages and requests, and reads and changes the table without a vote. Members neither list nor probe it, and do not see its tags and
    /// metadata. <see cref="BindAddress"/> and <see cref="AdvertiseAddress"/> have no effect. Without a <see cref="NodeId"/>, it has a new identity
    /// after each start.
    /// </remarks>
    public bool Client { get; set; }

    /// <summary>
    /// The addresses of nodes to join, in any format of <see cref="GossipAddress"/>. One reachable node is enough. The node's own address may be in
    /// the list, so that all nodes can have the same one. Default: none, and the node starts a new cluster.
    /// </summary>
    /// <remarks>
    /// The node tries them at its start, and keeps trying those at which it knows no member. Without any options, a node also tries the default ports
    /// of its own machine.
    /// </remarks>
    public IList<string> Seeds { get; } = [];

    /// <summary>
    /// The path of a file with more seeds, one address a line. It may change while the node runs. See <see cref="SeedProvider.FromFile"/>. Default:
    /// null.
    /// </summary>
    public string? SeedsFile { get; set; }

    /// <summary>
    /// Providers of seeds that are known only at run time. See <see cref="SeedProvider"/> for ready-made ones. Default: none. <c>AddGossip</c> adds a
    /// provider that reads the seeds in the application's configuration.
    /// </summary>
    [JsonIgnore] // options are often logged as JSON, and providers are code
    public IList<ISeedProvider> SeedProviders { get; } = [];

    /// <summary>
    /// The DNS servers that resolve the names of seeds, in order: <c>ip</c>, <c>ip:port</c> or <c>[ipv6]:port</c>, with port 53 by default. With such
    /// servers, the machine's hosts file does not apply to seeds. Default: none, for the servers of the system.
    /// </summary>
    public IList<string> DnsServers { get; } = [];

    /// <summary>
    /// Whether the start fails when no host name of a seed can be resolved, usually because of a typing error. Set it to false where names appear
    /// later, as with a headless service without a ready pod. Default: true.
    /// </summary>
    public bool SeedsMustResolve { get; set; } = true;

    /// <summary>The tags of the node at its start. They can change at run time. 1 to 256 bytes each. Default: none.</summary>
    public IList<string> Tags { get; } = [];

    /// <summary>The metadata of the node at its start, as text. It can change at run time, and then have other types. Default: none.</summary>
    public IDictionary<string, string> Metadata { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>
    /// The version of the application. Other nodes see it, and pass it to their <see cref="AcceptApplicationVersion"/>. At most 256 bytes. Default:
    /// empty.
    /// </summary>
    public string ApplicationVersion { get; set; } = "";

    /// <summary>
    /// Decides whether a node with the given application version may be in one cluster with this node. Both sides of a join call it. It must return
    /// quickly, without waiting. An exception refuses the node. Default: null, which accepts all versions.
    /// </summary>
    public Predicate<string>? AcceptApplicationVersion { get; set; }

    /// <summary>The wire versions that the node reads and writes. Tests set it to simulate upgrades.</summary>
    internal ProtocolVersions Versions { get; set; } = ProtocolVersions.Supported;

    /// <summary>The network in memory that the node uses instead of sockets, at its <see cref="BindAddress"/>. Default: null.</summary>
    internal InMemoryNetwork? Network { get; set; }

    /// <summary>
    /// The intervals and timeouts for the kind of network. All nodes of a cluster should use the same profile. Default:
    /// <see cref="GossipProfile.Lan"/>.
    /// </summary>
    public GossipProfile Profile { get; set; } = GossipProfile.Lan;

    /// <summary>
    /// Whether the node uses TCP only, without a UDP socket, for networks that block UDP. Nodes with and without it can be in one cluster. Default:
    /// false.
    /// </summary>
    public bool TcpOnly { get; set; }

    /// <summary>
    /// Whether other nodes reach this one only at <see cref="WebOptions.Address"/>, for machines whose UDP and TCP ports are blocked. The node opens
    /// no socket to listen, but is a full member, and nodes of any kind can be in one cluster. <see cref="BindAddress"/> and
    /// <see cref="AdvertiseAddress"/> must be null. Default: false.
    /// </summary>
    public bool WebOnly { get; set; }

    /// <summary>The options for connections by WebSocket or HTTP.</summary>
    public WebOptions Web { get; set; } = new();

    /// <summary>
    /// Protects the TCP connections between nodes by TLS, and accepts only nodes with a valid certificate. Equal on all nodes. Default: null, without
    /// TLS.
    /// </summary>
    /// <remarks>
    /// TLS does not protect datagrams. Without <see cref="EncryptionKeys"/>, a node with TLS uses no datagrams, as with <see cref="TcpOnly"/>.
    /// </remarks>
    public TlsOptions? Tls { get; set; }

    /// <summary>
    /// Opens connections in a way of your own, such as through an overlay network. The node calls it for each dial, before it tries its built-in
    /// transports. It carries no datagrams: set <see cref="TcpOnly"/> or <see cref="WebOnly"/> on nodes that only this dialer can reach. Default: null.
    /// </summary>
    [JsonIgnore]
    public IGossipDialer? Dialer { get; set; }

    /// <summary>
    /// The keys that encrypt all traffic, equal on all nodes: 1 to 16 keys of 16, 24 or 32 random bytes, as base64 or hexadecimal text. Keep them
    /// where you keep secrets. Default: none, and traffic is plaintext.
    /// </summary>
    /// <remarks>
    /// <see cref="GossipKeys.Generate()"/> creates a key. The first key encrypts, and all keys decrypt. Keys are for AES-256-GCM, or with the prefix
    /// <c>chacha20-poly1305:</c> for that cipher (see <see cref="GossipCipher"/>). Both can be in one list, for example to change the cipher.
    /// <see cref="GossipNode.Keys"/> changes keys while the cluster runs.
    /// </remarks>
    [JsonIgnore] // options are often logged as JSON
    [DebuggerBrowsable(DebuggerBrowsableState.Never)]
    public IList<string> EncryptionKeys { get; } = [];

    /// <summary>
    /// Whether other members may change this node's keys with <see cref="GossipKeys.AddEverywhereAsync"/> and the related methods
    /// <c>UseEverywhereAsync</c> and <c>RemoveEverywhereAsync</c>. Set it to false where you distribute keys to each node yourself. Default: true.
    /// </summary>
    /// <remarks>
    /// A member that can ask for a change has a key, so it can already read and write all traffic. But a key that this member adds stays valid after
    /// its original key is removed, so the member could keep its access.
    /// </remarks>
    public bool AllowKeyChanges { get; set; } = true;

    /// <summary>
    /// Whether other nodes may change this node's tags and metadata, with <see cref="GossipNode.UpdateAsync(NodeId, Action{NodeUpdate}, CancellationToken)"/>
    /// or the command <c>gossip</c>. Every member and client of the cluster may then do so, so restrict access with <see cref="EncryptionKeys"/>.
    /// Default: false.
    /// </summary>
    public bool AllowUpdates { get; set; }

    /// <summary>
    /// Whether the node may listen beyond loopback with neither <see cref="EncryptionKeys"/> nor mutual TLS (see
    /// <see cref="TlsOptions.RequireClientCertificate"/>). Set it to true only in networks that only trusted machines can reach. It has no effect
    /// with keys. Default: false.
    /// </summary>
    public bool AllowPlaintext { get; set; }

    /// <summary>
    /// The networks from which the node accepts datagrams and connections, in CIDR notation: <c>10.0.0.0/8</c>, <c>fd00::/8</c>, or one address.
    /// Traffic from elsewhere is dropped unread, also from loopback unless it is listed. Default: none, and all networks are accepted.
    /// </summary>
    /// <remarks>
    /// It does not restrict the addresses that this node dials. It does not replace <see cref="EncryptionKeys"/>, because the source address of a
    /// datagram is easy to forge.
    /// </remarks>
    public IList<string> AllowedNetworks { get; } = [];

    /// <summary>
    /// The largest datagram in bytes. Larger packets use TCP. 576 to 65 507. Default: 1400, which passes Ethernet and leaves room for tunnels.
    /// </summary>
    public int MaxDatagramSize { get; set; } = DefaultMaxDatagramSize;

    /// <summary>
    /// The largest number of members that the node remembers, including dead ones. At the limit, a new node replaces a dead or left member, and is
    /// refused if there is none. 2 to 65 536. Default: 16 384.
    /// </summary>
    public int MaxMembers { get; set; } = DefaultMaxMembers;

    /// <summary>
    /// The largest size of all tags and metadata of one node together, in bytes. Equal on all nodes. 1024 to 1 048 576. Default: 65 536.
    /// </summary>
    public int MaxMetadataBytes { get; set; } = DefaultMaxMetadataBytes;

    /// <summary>
    /// The longest time for a shutdown. Until then, the node finishes handlers and reliable messages, and tells the cluster that it leaves. More than
    /// zero, at most an hour. Default: 10 s.
    /// </summary>
    public TimeSpan StopTimeout { get; set; } = TimeSpan.FromSeconds(DefaultStopSeconds);

    /// <summary>The options of the cluster's table on this node. See <see cref="ITableClient"/>. Default: null, and the node has no table.</summary>
    public TableOptions? Table { get; set; }

    /// <summary>The concurrency and the limits of messages.</summary>
    public MessagingOptions Messaging { get; set; } = new();

    /// <summary>The limits of streams.</summary>
    public StreamingOptions Streaming { get; set; } = new();

    /// <summary>Whether the node uses UDP beside TCP. It does not with TLS alone, which would leave datagrams in plaintext.</summary>
    internal bool HasDatagrams => !TcpOnly && (Tls is null || EncryptionKeys.Count > 0);

    /// <summary>
    /// Whether the user configured a source of seeds at run time. The provider for a host's configuration does not count, because every host has it.
    /// </summary>
    internal bool HasSeedProviders => SeedsFile is not null || SeedProviders.Any(static provider => provider is not ConfigurationSeeds { IsHosts: true });

    /// <summary>The registered message types. Each .NET type that is sent or handled needs the same number on all nodes.</summary>
    public MessageTypeRegistry MessageTypes { get; } = new();
}
