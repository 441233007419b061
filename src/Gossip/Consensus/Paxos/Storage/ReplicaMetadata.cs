using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>
/// Describes a data directory to a starting node, which cannot open the directories that other nodes use. No vote depends on it. A directory of an earlier
/// release has none.
/// </summary>
/// <param name="Address">The fixed bind address of the node that used the directory last, or empty.</param>
/// <param name="HasTable">Whether the directory knows a table.</param>
/// <param name="Successions">The number of predecessors of that table.</param>
/// <param name="Epoch">The latest epoch of that table.</param>
/// <param name="IsVoter">Whether the directory votes in that epoch.</param>
/// <param name="FormerClusterName">The first cluster name under which the directory voted, if the cluster has another name now.</param>
/// <param name="VoterNames">The names of the table's voters, as a <see cref="Primitives.NameList"/>.</param>
/// <param name="Machine">The name of the machine that used the directory last, or empty.</param>
/// <param name="Advertised">The address that its node advertised, or empty.</param>
/// <param name="ActiveOpening">The count of openings at the last start that has met a member or a majority, or 0 if that is not known.</param>
/// <param name="EmptyOpening">
/// That count for a node that knew neither a table nor a lock store, and otherwise 0. It is kept apart, because such starts must not outweigh data.
/// </param>
/// <param name="LeftVoters">The ids of <see cref="GetLeftVoters"/>, with a space between them.</param>
[WireMessage]
internal sealed partial record ReplicaMetadata(
    [Field(1, MaxBytes = ReplicaLabel.MaxTextBytes, IsOptional = true)] string Address,
    [Field(2)] bool HasTable,
    [Field(3)] long Successions,
    [Field(4)] long Epoch,
    [Field(5)] bool IsVoter,
    [Field(6, MaxBytes = ReplicaLabel.MaxTextBytes, IsOptional = true)] string FormerClusterName,
    [Field(7, MaxBytes = Configuration.MaxAcceptors * ReplicaLabel.MaxTextBytes, IsOptional = true)] string VoterNames = "",
    [Field(8, MaxBytes = ReplicaLabel.MaxTextBytes, IsOptional = true)] string Machine = "",
    [Field(9, MaxBytes = ReplicaLabel.MaxTextBytes, IsOptional = true)] string Advertised = "",
    [Field(10)] long ActiveOpening = 0,
    [Field(11)] long EmptyOpening = 0,
    [Field(12, MaxBytes = Configuration.MaxAcceptors * ((2 * NodeId.Size) + 1), IsOptional = true)] string LeftVoters = "")
{
    private const string FileName = "replica";

    /// <summary>The cautious assumption about a directory that has a replica but no readable metadata.</summary>
    public static ReplicaMetadata Assumed { get; } = new("", HasTable: true, Successions: 0, Epoch: 0, IsVoter: true, "");

    /// <summary>Reads the metadata of a directory. Returns null if it is missing or damaged.</summary>
    public static ReplicaMetadata? Load(string directory)
    {
        try
        {
            var bytes = File.ReadAllBytes(Path.Combine(directory, FileName));
            return LogFrame.TryRead(bytes, out _, out var payload) && TryRead(payload, out var metadata) ? metadata : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>The voters that had stopped cleanly while the node went on. After a restart, nothing else tells them from failed ones.</summary>
    public List<NodeId> GetLeftVoters() =>
        [.. LeftVoters.Split(' ').Select(static text => NodeId.TryParse(text, null, out var id) ? id : default).Where(static id => !id.IsNone)];

    /// <exception cref="TableStoreException">The directory cannot be written.</exception>
    public void Save(string directory) => DurableFile.Write(directory, FileName, LogFrame.Encode(0, WireEncoding.Encode(this, Write)));
}
