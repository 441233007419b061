using Gossip.Paxos;

namespace Gossip.Simulation.Registers;

/// <summary>The notices of a node as other nodes read them. Each one is encoded and read once, not in every round of gossip.</summary>
internal sealed class AnnouncementCopy
{
    private PaxosAnnouncement? _announced;
    private PaxosAnnouncement? _read;

    public PaxosAnnouncement? Of(PaxosAnnouncement announcement)
    {
        if (!ReferenceEquals(_announced, announcement))
        {
            (_announced, _read) = (announcement, PaxosAnnouncement.Read(announcement.Encode()));
        }

        return _read;
    }
}
