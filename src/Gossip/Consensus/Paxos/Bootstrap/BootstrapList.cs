using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Gossip.Primitives;
using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>
/// The bootstrap nodes, which vote in epoch 0 to create a register. Their replica ids are not known in advance, so each node is identified by its slot (index)
/// in the list. Different lists have different identities, so nodes with different lists never count each other's votes.
/// </summary>
internal sealed class BootstrapList
{
    private readonly ImmutableArray<AcceptorId> _voters;

    /// <param name="cluster">The name of the cluster.</param>
    /// <param name="entries">The names of the bootstrap nodes, such as their addresses, in any order.</param>
    /// <param name="parent">
    /// The incarnation of the lost register whose successor this list creates, or empty for a first register. It is part of the list's identity, so that
    /// votes for the successors of two registers never mix.
    /// </param>
    public BootstrapList(string cluster, IEnumerable<string> entries, Guid parent = default)
    {
        Entries = [.. entries.Order(StringComparer.Ordinal)];
        Id = IdOf(cluster, Entries, parent);
        _voters = [.. Entries.Select((_, index) => CreateVoter(index))];
        Configuration = Configuration.Of(0, _voters);
    }

    /// <summary>The identity of the list.</summary>
    public Guid Id { get; }

    /// <summary>The names of the nodes, sorted. The index of a name is that node's slot.</summary>
    public ImmutableArray<string> Entries { get; }

    /// <summary>The voters as the configuration of epoch 0.</summary>
    public Configuration Configuration { get; }

    public static Guid IdOf(string cluster, IEnumerable<string> entries, Guid parent)
    {
        var name = parent == Guid.Empty ? $"gossip-founders\0{cluster}" : $"gossip-successors\0{parent:N}\0{cluster}";
        var hash = SHA256.HashData(Encoding.UTF8.GetBytes($"{name}\0{string.Join('\0', entries.Order(StringComparer.Ordinal))}"));
        return new Guid(hash.AsSpan(0, WireEncoding.GuidSize), bigEndian: true);
    }

    public static BootstrapList Of(string cluster, IEnumerable<NodeEndpoint> bootstrapNodes, Guid parent = default) =>
        new(cluster, bootstrapNodes.Select(node => node.ToString()), parent);

    /// <summary>Creates a list for which only the number of nodes is configured. Different numbers give a list with a different identity.</summary>
    public static BootstrapList ForNodeCount(string cluster, int count, Guid parent = default) => new(
        string.Create(CultureInfo.InvariantCulture, $"{cluster}\0{count} of {count}"), // stored votes have the hash of this text
        Enumerable.Range(1, count).Select(number => string.Create(CultureInfo.InvariantCulture, $"#{number}")),
        parent);

    public AcceptorId VoterAt(int index) => _voters[index];

    /// <summary>Gets the slot of a node by any of its addresses, or -1 if the node is not listed.</summary>
    public int IndexOf(in NodeEndpoint node) =>
        Math.Max(Entries.IndexOf(node.SocketPart.ToString()), node.Web is null ? -1 : Entries.IndexOf(node.WebPart.ToString()));

    /// <summary>Gets the slot of a voter, or -1 if the voter is not in this list.</summary>
    public int IndexOf(AcceptorId voter) => _voters.IndexOf(voter);

    public override string ToString() => string.Join(", ", Entries);

    private AcceptorId CreateVoter(int index)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"gossip-founding-seat\0{Id:N}\0{index}")), hash);
        Span<byte> replicaId = stackalloc byte[WireEncoding.GuidSize];
        replicaId.Clear();
        BinaryPrimitives.WriteInt32BigEndian(replicaId[^sizeof(int)..], index + 1);
        return new AcceptorId(NodeId.Read(hash), new Guid(replicaId, bigEndian: true));
    }
}
