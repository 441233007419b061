using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>
/// Keeps a copy of a register on a node that does not vote: beside a single voter, or beside voters that the platform may delete
/// (<see cref="UnlistedVoters"/>). If the voters are lost, a successor starts from this copy. Pure (no I/O or clocks).
/// </summary>
/// <remarks>
/// The standby asks one voter for changes with ordinary queries, which all library versions answer. Writes do not wait for the standby. A single voter is a
/// majority, so each value that it reports is chosen. One of several voters may report a value that never will be.
/// </remarks>
internal sealed class StandbyReplica(PaxosContext context)
{
    /// <summary>
    /// The tag of the standby's queries. It lies above the proposer's tags, and below those of <see cref="ShutdownQuorumCheck"/> and of reads.
    /// </summary>
    public const ulong Tag = ClientReads.FirstTag / 4;

    private (RegisterId Register, AcceptorId Voter)? _source;
    private (RegisterId Register, AcceptorId Voter)? _oneOfSeveral;
    private RegisterId _openedEpoch;
    private Instant _nextQuery;
    private bool _isWriting;

    /// <summary>The time of the next query. There is none while a record waits for the disk, so a slow disk collects no backlog.</summary>
    public Instant NextDeadline => _source is null || _isWriting ? Instant.Never : _nextQuery;

    /// <summary>Chooses which of several voters to copy. This scans all members, so it runs in the periodic check, and not in <see cref="Update"/>.</summary>
    public void ChooseVoter()
    {
        _oneOfSeveral = null;
        if (context is { IsVoter: false, NeedsSpareCopies: true, IsQuorate: true, KeepsCopy: true })
        {
            var serving = context.Configuration!.Acceptors.First(voter => QuorumLoss.Serves(voter, context.HistoryId, context.Peers));
            _oneOfSeveral = (context.Client.Register, serving);
        }
    }

    /// <summary>Sends a query if one is due.</summary>
    public void Update(Instant now, bool mayCopy)
    {
        _source = mayCopy ? FindSource() : null;
        if (_source is not var (register, voter) || now < NextDeadline)
        {
            return;
        }

        _nextQuery = now + context.Setup.VoterTiming.StandbyPeriod;
        var known = context.Acceptor.Register == register ? context.Acceptor.Value!.Position : Position.None;

        // A former voter keeps its sealed value until a ballot proves that the new epoch has opened. Any node may need that value to open it.
        var mayReplace = context.IsStandby || !context.Acceptor.IsVoter || _openedEpoch == register;
        context.Outbox.Requests.Add((voter.Node, new Query(known, WantsDelta: mayReplace) { Register = register, To = voter, Tag = Tag }));
    }

    /// <summary>Handles the voter's answer, or the confirmation that the last record is durable.</summary>
    public void OnReply(Instant now, AcceptorReply reply)
    {
        if (reply.From == context.Setup.Acceptor)
        {
            _isWriting = false;
        }
        else if (_source is var (register, voter) && reply.From == voter && reply is QueryReply report)
        {
            OnReport(now, register, report);
        }
    }

    private (RegisterId Register, AcceptorId Voter)? FindSource()
    {
        if (!context.Selection.OffersVote || context.HasLeftRegister)
        {
            return null;
        }

        if (context.IsStandby && context.Configuration is { Acceptors: [var onlyVoter] } && context.IsPresent(onlyVoter.Node))
        {
            return (context.Client.Register, onlyVoter);
        }

        return _oneOfSeveral?.Register == context.Client.Register ? _oneOfSeveral : null;
    }

    private void OnReport(Instant now, RegisterId register, QueryReply report)
    {
        if (report.Delta is not { } delta)
        {
            if (report.Accepted != Ballot.None)
            {
                _openedEpoch = register;
            }

            return;
        }

        if (_isWriting || context.Acceptor.Copy(register, report.Accepted, delta) is not { } record)
        {
            return;
        }

        // A reply is sent only once its record is durable. So a reply to this node itself reports the end of the write.
        _isWriting = true;
        var confirmation = new StageReply(delta.After) { From = context.Setup.Acceptor, Tag = Tag };
        context.Outbox.Replies.Add(new DurableReply(context.Setup.Self, confirmation, record, context.Acceptor.CreateCheckpoint()));
        if (delta.Full is null)
        {
            _nextQuery = Instant.Min(_nextQuery, now + context.Setup.VoterTiming.BusyStandbyPeriod);
        }
    }
}
