using Gossip.Paxos;

namespace Gossip.World;

/// <summary>A table or lock store that has existed.</summary>
internal sealed class RegisterRecord(bool isTable, Configuration voters)
{
    public bool IsTable => isTable;

    public HistoryId HistoryId { get; init; }

    public TimeSpan CreatedAt { get; init; }

    /// <summary>Whether it arose after an operator had given up its predecessors.</summary>
    public bool IsOfOperator { get; init; }

    public Configuration Voters { get; private set; } = voters;

    /// <summary>When each node last became a voter. The first voters have no entry.</summary>
    public Dictionary<NodeId, TimeSpan> SeatedAt { get; } = [];

    /// <summary>When each node last ceased to be a voter.</summary>
    public Dictionary<NodeId, TimeSpan> UnseatedAt { get; } = [];

    public bool HasSuccessor { get; set; }

    /// <summary>Whether it has ended with the last process that knew it, and so excuses nothing.</summary>
    public bool IsExtinct { get; set; }

    /// <summary>The first register of the line of successors in which a lock has one holder.</summary>
    public RegisterRecord History { get => field ?? this; set; }

    /// <summary>The highest value of the counter that the register must have.</summary>
    public long Counter { get; set; }

    /// <summary>The highest value that its predecessors had acknowledged. A count up to this value shows a lost write.</summary>
    public long EarlierCounter { get; set; }

    /// <summary>The values of the counter that calls have returned.</summary>
    public HashSet<long> Results { get; } = [];

    public void ChangeVoters(Configuration next, TimeSpan now)
    {
        foreach (var voter in next.Acceptors.Where(voter => !Voters.HasVoterOn(voter.Node)))
        {
            SeatedAt[voter.Node] = now;
        }

        foreach (var voter in Voters.Acceptors.Where(voter => !next.HasVoterOn(voter.Node)))
        {
            UnseatedAt[voter.Node] = now;
        }

        Voters = next;
    }
}
