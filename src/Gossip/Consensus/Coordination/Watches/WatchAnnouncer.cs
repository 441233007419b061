using Gossip.Paxos;
using Gossip.PaxosHost;
using Gossip.Primitives;

namespace Gossip.Coordination;

/// <summary>Tells the <see cref="WatchFilter"/> of each voter what this node watches. Runs on the pump.</summary>
internal sealed class WatchAnnouncer(RegisterHost register, WatchSet watches)
{
    private WatchPrefixSet _cover = WatchPrefixSet.Of(WatchedNames.None);

    /// <summary>The names that <see cref="_cover"/> was made for. Watches that have ended since only cost notifications.</summary>
    private WatchedNames _covered = WatchedNames.None;
    private Configuration? _announcedTo;
    private Instant _announceAt;
    private bool _isOutdated;

    /// <summary>Takes note of a name that has just been added to the watches.</summary>
    public void OnStarted(WatchedName name) => _isOutdated |= !_cover.Covers(name);

    /// <summary>Sends the names if one is new, if the voters have changed, or if it is time to repeat them.</summary>
    public void Announce()
    {
        var names = watches.Names;
        if (names.IsEmpty || register.Voters is not { } voters)
        {
            return;
        }

        var isDue = _isOutdated || !ReferenceEquals(voters, _announcedTo) || register.Pump.Now >= _announceAt;
        if (!isDue)
        {
            return;
        }

        if (!ReferenceEquals(names, _covered))
        {
            _covered = names;
            _cover = WatchPrefixSet.Of(names);
        }

        _isOutdated = false;
        _announcedTo = voters;
        _announceAt = register.Pump.Now + WatchFilter.Period;
        foreach (var voter in voters.Acceptors)
        {
            register.Router.SendInquiry(voter.Node, new Inquiry(_cover.Announcement));
        }
    }
}
