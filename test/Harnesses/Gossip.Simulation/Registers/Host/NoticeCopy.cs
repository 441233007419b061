using Gossip.Paxos;

namespace Gossip.Simulation.Registers;

/// <summary>The notices of a node as other nodes read them. Each one is encoded and read once, not in every round of gossip.</summary>
internal sealed class NoticeCopy
{
    private PaxosAnnouncement? _announced;
    private PaxosAnnouncement? _read;

    public PaxosAnnouncement? Of(PaxosAnnouncement notice)
    {
        if (!ReferenceEquals(_announced, notice))
        {
            (_announced, _read) = (notice, PaxosAnnouncement.Read(notice.Encode()));
        }

        return _read;
    }
}
