using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>Keeps the latest <see cref="RegisterValue.Serial"/> that a client learned, for use as <see cref="Proposal.After"/>.</summary>
/// <remarks>
/// The serial keeps a suspended machine or a late packet from repeating a change. The price is that the first new write after a long suspension can be refused
/// too. Reads and writes renew the serial. After a minute without either, the next write takes one more round.
/// </remarks>
internal sealed class RecentSerial
{
    /// <summary>
    /// How long a serial is given to new changes. An older one is safe too, but the change could be refused needlessly. This time plus the longest timeout of a
    /// change stays well below <see cref="ProposerTiming.SessionRetention"/>.
    /// </summary>
    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(1);

    private long _serial;
    private Instant _learnedAt;

    /// <summary>Gets the serial, or <see cref="Proposal.NoSerial"/> if there is no recent one.</summary>
    public long Get(Instant now) => now - _learnedAt < Lifetime ? _serial : Proposal.NoSerial;

    public void Set(Instant now, long serial)
    {
        _learnedAt = now;
        _serial = serial;
    }
}
