namespace Gossip.Agreement;

/// <summary>
/// Keeps a copy of a register on a node that does not vote: beside a single voter, or beside voters that the platform's list can give up. If the voters are
/// lost, a successor starts from this copy. Pure (no I/O or clocks).
/// </summary>
/// <remarks>
/// The standby asks one voter for changes with ordinary queries, which all library versions answer. Writes do not wait for the standby. A single voter is a
/// majority, so each value that it reports is chosen. One of several voters may report a value that never will be.
/// </remarks>
internal sealed class Standby(AgreementContext context)
{
    /// <summary>The tag of the standby's queries. It lies above the proposer's tags, and below those of <see cref="ShutdownQuorumCheck"/> and of reads.</summary>
    public const ulong Tag = ClientReads.FirstTag / 4;

    private (RegisterId Register, AcceptorId Voter)? _source, _oneOfSeveral;
    private RegisterId _opened;
    private long _nextQuery;
    private bool _isWriting;

    /// <summary>The time of the next query. There is none while a record waits for the disk, so a slow disk collects no backlog.</summary>
    public long NextDeadline => _source is null || _isWriting ? long.MaxValue : _nextQuery;

    /// <summary>Chooses which of several voters to copy. That takes too long to do it for each message.</summary>
    public void ChooseVoter() => _oneOfSeveral = context is { IsVoter: false, NeedsSpareCopies: true, IsQuorate: true, KeepsCopy: true }
        ? (context.Client.Register, context.Configuration!.Acceptors.First(voter => QuorumLoss.Serves(voter, context.HistoryId, context.Peers)))
        : null;

    /// <summary>Sends a query if one is due.</summary>
    public void Update(long now, bool mayCopy)
    {
        _source = !mayCopy || !context.Selection.OffersVote || context.HasLeftRegister ? null
            : context.IsStandby && context.Configuration!.Acceptors[0] is var only && context.IsPresent(only.Node) ? (context.Client.Register, only)
            : _oneOfSeveral?.Register == context.Client.Register ? _oneOfSeveral
            : null;
        if (_source is var (register, voter) && now >= NextDeadline)
        {
            _nextQuery = now + context.Setup.VoterTiming.StandbyPeriod.Ticks;
            var known = context.Acceptor.Register == register ? context.Acceptor.Value!.Position : Position.None;

            // A former voter keeps its sealed value until a ballot proves that the new epoch has opened. Any node may need that value to open it.
            var mayReplace = context.IsStandby || !context.Acceptor.IsVoter || _opened == register;
            context.Outbox.Requests.Add((voter.Node, new Query(known, WantsDelta: mayReplace) { Register = register, To = voter, Tag = Tag }));
        }
    }

    /// <summary>Handles the voter's answer, or the confirmation that the last record is durable.</summary>
    public void OnReply(long now, AcceptorReply reply)
    {
        if (reply.From == context.Setup.Acceptor)
        {
            _isWriting = false;
        }
        else if (_source is var (epoch, source) && reply.From == source && reply is Report { Delta: null } bare && bare.Accepted != Ballot.None)
        {
            _opened = epoch;
        }
        else if (!_isWriting && _source is var (register, voter) && reply.From == voter && reply is Report { Delta: { } delta } report
            && context.Acceptor.Copy(register, report.Accepted, delta) is { } record)
        {
            _isWriting = true;
            var confirmation = new Staged(delta.After) { From = context.Setup.Acceptor, Tag = Tag };
            context.Outbox.Replies.Add(new GatedReply(context.Setup.Self, confirmation, record, context.Acceptor.CreateCheckpoint()));
            if (delta.Full is null)
            {
                _nextQuery = Math.Min(_nextQuery, now + context.Setup.VoterTiming.BusyStandbyPeriod.Ticks);
            }
        }
    }
}
