namespace Gossip.Agreement;

/// <summary>Decides which requests reach this node's acceptor, and passes on its replies. Pure (no I/O or clocks).</summary>
internal sealed class AcceptorGate(AgreementContext context, EpochFollower follower, VoterHandover handover, StateTransfer transfer, AcceptorHandler handle)
{
    private readonly RoundNoteKeeper _notes = new();

    /// <summary>Passes a request to the acceptor. Returns false if the request was dropped.</summary>
    public bool TryHandle(long now, NodeInstance from, AcceptorRequest request)
    {
        if (context.HasStorageFailed || context.IsBarred)
        {
            return false; // the acceptor cannot record a vote, or the other nodes may have given it up
        }

        if (!context.HistoryId.IsNone && request switch
        {
            Install install => !follower.MayInstall(install.Value, from.Id),

            // Otherwise this node would be named a voter of an epoch that it never enters.
            Stage { Value.HistoryId: { IsNone: false } historyId } => !follower.MayStage(historyId),
            _ => false,
        })
        {
            return false;
        }

        if (request is Stage && handover.HasBegun)
        {
            return false; // this node is stopping, so it would be gone before the next epoch opens
        }

        var questions = context.Setup.Answerer is null ? null : (request as Query)?.Questions;
        var record = handle(questions is null ? request : (Query)request with { WantsDelta = false }, out var reply);
        if (questions is not null && reply is Report bare && context.Acceptor.Value is { HistoryId.IsNone: false } held)
        {
            reply = bare with { Findings = questions.Answer(now, context.Setup.Answerer!, held) };
        }

        reply = _notes.OnReply(now, request, reply);
        reply = reply is Report report && (handover.HasBegun || transfer.IsFetching)
            ? report with { IsLeaving = handover.HasBegun, IsCatchingUp = transfer.IsFetching }
            : reply;
        if (reply is Staged && request is Stage stage)
        {
            handover.OnStaged(now, stage.Value.Configuration.Epoch);
        }

        // A refused install gets no reply, because the proposer would react to Absent by sending another install at once.
        var isRefused = request is Install && reply is Absent;
        context.Outbox.Replies.Add(new GatedReply(from, isRefused ? null : reply, record, record is null ? null : context.Acceptor.CreateCheckpoint()));
        if (record is InstallRecord)
        {
            follower.FollowAcceptor(now);
        }
        else if (context.Acceptor.Register == context.Proposer.Register && context.Acceptor.PromisedBallot.Proposer != context.Setup.Self)
        {
            context.Proposer.OnOtherProposer(now, context.Acceptor.PromisedBallot);
        }

        return true;
    }
}

/// <summary>Passes a request to an acceptor. See <see cref="Acceptor.Handle"/>.</summary>
internal delegate AcceptorRecord? AcceptorHandler(AcceptorRequest request, out AcceptorReply reply);
