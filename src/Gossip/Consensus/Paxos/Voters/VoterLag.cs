using System.Globalization;
using Gossip.Wire;

namespace Gossip.Paxos;

/// <summary>How far a voter is behind, as its coordinator announces it.</summary>
/// <param name="Voter">The voter.</param>
/// <param name="Changes">About how many changes it has not confirmed.</param>
/// <param name="Time">The age of the oldest of them.</param>
[WireMessage]
internal readonly partial record struct VoterLag([Field(1)] AcceptorId Voter, [Field(2)] long Changes, [Field(3)] TimeSpan Time)
{
    /// <summary>Finds what any of some announcements says about a voter.</summary>
    public static VoterLag? Find(AcceptorId voter, Guid register, IEnumerable<PaxosAnnouncement?> announcements) => announcements
        .Where(announcement => announcement?.HistoryId.Incarnation == register)
        .SelectMany(static announcement => announcement!.Lags)
        .Where(lag => lag.Voter == voter)
        .Select(static lag => (VoterLag?)lag)
        .MaxBy(static lag => lag?.Time);

    public static string Describe(NodeId node, long changes, TimeSpan time) =>
        string.Create(CultureInfo.InvariantCulture, $"The copy of {node.DisplayName} lacks about {changes} changes, those of {time.TotalSeconds:0} s.");
}
