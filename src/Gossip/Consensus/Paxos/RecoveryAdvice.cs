namespace Gossip.Paxos;

/// <summary>Decides when to advise a manual recovery, and formats the advice. A needless recovery can split the cluster.</summary>
/// <remarks>
/// The advice is given if no majority of the voters can serve. A voter that is still opening its storage counts as able to serve, and so does this node while
/// its storage has failed. The advice is also given while a successor waits for its bootstrap nodes: some are missing, there are too many, or this node is none
/// of them.
/// </remarks>
internal static class RecoveryAdvice
{
    /// <summary>The advice for a majority that has shut down cleanly. Its data is intact, so a recovery comes last.</summary>
    public static string ForStoppedVoters(bool hasMinVoters)
    {
        var remedy = hasMinVoters
            ? "With Table.MinVoters, voters that stop keep their votes. Start them again, or see \"Forbidding a single disk\" in "
                + "docs/orleans/recovery.md."
            : "These voters have kept their votes on their disks. Start them again.";
        return $"{remedy} Run `gossip table recover` only if they are permanently lost: beside running voters, it would split the cluster.";
    }

    /// <summary>Whether a majority of these voters serves, or can serve again without a recovery.</summary>
    public static bool MayHaveMajority(IReadOnlyCollection<VoterDiagnosis> voters) =>
        voters.Count(static voter => voter.State == TableVoterState.Serving || voter.HasOwnRemedy) > voters.Count / 2;

    /// <summary>Gets the advice for a register with these voters. Null if a majority of them serves, or can serve again without a recovery.</summary>
    public static string? ForVoters(IReadOnlyCollection<VoterDiagnosis> voters, string register)
    {
        if (MayHaveMajority(voters))
        {
            return null;
        }

        return "Restart the missing voters with their original data. If they are running but unreachable, fix the network: "
            + $"a recovery would split the cluster. If they or their data are permanently lost, {DescribeCommand(register)}.";
    }

    /// <summary>Gets the advice for bootstrap nodes that cannot create a register. Null for a first register, which leaves nothing to recover.</summary>
    public static string? ForBootstrapNodes(BootstrapInput facts) => facts.Parent.IsNone ? null : DescribeCommand(facts.Setup.Name);

    /// <summary>Whether a client may give any advice. It knows of voters only through a member, so without one they all seem to be missing.</summary>
    public static bool MayComeFromClient(Configuration? voters, IReadOnlyDictionary<NodeId, PaxosPeer> peers)
    {
        var isRejoining = voters is not null && peers.Values.All(static peer => peer is { Announcement: null, TableAnnouncement: null });
        return !isRejoining && peers.Values.Any(static peer => peer.IsPresent);
    }

    /// <summary>Says how an operator recovers a register. One command covers the table and the lock store.</summary>
    private static string DescribeCommand(string register) =>
        $"recover the {register} with `gossip table recover`, or with {nameof(GossipNode)}.{nameof(GossipNode.RecoverAsync)} on a voter";
}
