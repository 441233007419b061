using Gossip.Primitives;

namespace Gossip.Paxos;

/// <summary>Decides which requests reach this node's acceptor, and passes on its replies. Pure (no I/O or clocks).</summary>
internal sealed class AcceptorGate(
    PaxosContext context, EpochFollower follower, VoterHandover handover, StateTransfer transfer, DeltaNegotiation differences, AcceptorHandler handle)
{
    private readonly RoundMetadataCache _metadata = new();

    /// <summary>Passes a request to the acceptor. Returns false if the request was dropped.</summary>
    public bool TryHandle(Instant now, NodeInstance from, AcceptorRequest request)
    {
        if (!IsAdmitted(from, request))
        {
            return false;
        }

        var record = AskAcceptor(now, differences.Expand(request), out var reply);
        reply = differences.Shorten(request, reply, record);
        reply = _metadata.OnReply(now, request, reply);
        if (reply is QueryReply report && (handover.HasBegun || transfer.IsFetching))
        {
            reply = report with { IsLeaving = handover.HasBegun, IsCatchingUp = transfer.IsFetching };
        }

        if (reply is StageReply && request is StageRequest stage)
        {
            handover.OnStaged(now, stage.Value.Configuration.Epoch);
        }

        // A refused install gets no reply, because the proposer would react to Absent by sending another install at once.
        var isRefused = request is InstallRequest && reply is NoAcceptorReply;
        var checkpoint = record is null ? null : context.Acceptor.CreateCheckpoint();
        context.Outbox.Replies.Add(new DurableReply(from, isRefused ? null : reply, record, checkpoint)); // sent only once the record is durable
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

    private bool IsAdmitted(NodeInstance from, AcceptorRequest request)
    {
        if (context.HasStorageFailed || context.IsBarred)
        {
            return false; // the acceptor cannot record a vote, or the other nodes may already count it as lost
        }

        var knowsRegister = !context.HistoryId.IsNone;
        switch (request)
        {
            case InstallRequest install when knowsRegister:
                return follower.MayInstall(install.Value, from.Id);
            case StageRequest { Value.HistoryId: { IsNone: false } historyId } when knowsRegister && !follower.MayStage(historyId):
                return false; // this node would be named a voter of an epoch that it never enters
            case StageRequest when handover.HasBegun:
                return false; // this node is stopping, so it would be gone before the next epoch opens
            default:
                return true;
        }
    }

    /// <summary>Gets the acceptor's reply. A query with questions gets their answers in place of the value.</summary>
    private AcceptorRecord? AskAcceptor(Instant now, AcceptorRequest request, out AcceptorReply reply)
    {
        if (context.Setup.Answerer is not { } answerer || request is not Query { ReadQueries: { } questions } query)
        {
            return handle(request, out reply);
        }

        var record = handle(query with { WantsDelta = false }, out reply);
        if (reply is QueryReply report && context.Acceptor.Value is { HistoryId.IsNone: false } held)
        {
            reply = report with { QueryResults = questions.Answer(now, answerer, held) };
        }

        return record;
    }
}

/// <summary>Passes a request to an acceptor. See <see cref="Acceptor.Handle"/>.</summary>
internal delegate AcceptorRecord? AcceptorHandler(AcceptorRequest request, out AcceptorReply reply);
