namespace Gossip.Agreement;

/// <summary>
/// Keeps a copy of a register that has a single voter, on the node that could replace that voter. If the voter is lost, a recovery starts from this copy.
/// Pure (no I/O or clocks).
/// </summary>
/// <remarks>
/// The standby asks the voter for changes with ordinary queries, which all library versions answer. Writes do not wait for the standby. A single voter is a
/// majority, so each value that it reports is chosen.
/// </remarks>
internal sealed class Standby(AgreementSetup setup, Acceptor acceptor, AgreementOutbox outbox)
{
    /// <summary>The tag of the standby's queries. It lies above the proposer's tags, and below those of <see cref="VoterShutdown"/> and of reads.</summary>
    public const ulong Tag = ClientReads.FirstTag / 4;

    private (RegisterId Register, AcceptorId Voter)? _source;
    private long _nextQuery;
    private bool _isWriting;

    /// <summary>The time of the next query. There is none while a record waits for the disk, so a slow disk collects no backlog.</summary>
    public long NextDeadline => _source is null || _isWriting ? long.MaxValue : _nextQuery;

    /// <summary>Sets the epoch and the voter to copy, or null for none, and sends a query if one is due.</summary>
    public void Update(long now, (RegisterId Register, AcceptorId Voter)? source)
    {
        _source = source;
        if (source is var (register, voter) && now >= NextDeadline)
        {
            _nextQuery = now + setup.VoterTiming.StandbyPeriod.Ticks;
            var known = acceptor.Register == register ? acceptor.Value!.Position : Position.None;
            outbox.Requests.Add((voter.Node, new Query(known, WantsDelta: true) { Register = register, To = voter, Tag = Tag }));
        }
    }

    /// <summary>Handles the voter's answer, or the confirmation that the last record is durable.</summary>
    public void OnReply(long now, AcceptorReply reply)
    {
        if (reply.From == setup.Acceptor)
        {
            _isWriting = false;
        }
        else if (!_isWriting && _source is var (register, voter) && reply.From == voter && reply is Report { Delta: { } delta } report
            && acceptor.Copy(register, report.Accepted, delta) is { } record)
        {
            _isWriting = true;
            var confirmation = new Staged(delta.After) { From = setup.Acceptor, Tag = Tag };
            outbox.Replies.Add(new GatedReply(setup.Self, confirmation, record, acceptor.CreateCheckpoint()));
            if (delta.Full is null)
            {
                _nextQuery = Math.Min(_nextQuery, now + setup.VoterTiming.BusyStandbyPeriod.Ticks);
            }
        }
    }
}
